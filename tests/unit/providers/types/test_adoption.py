"""Adoption: objects of a stack that `docker stack deploy` created become resources."""

import base64

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.kit import UNKNOWN
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.provider_process import ProviderProcess

_LABELS = {"com.docker.stack.namespace": "shop"}


def _encode(text):
    return base64.b64encode(text.encode()).decode()


def _content(text="hello", **more):
    return {"name": "shop_motd", "data": _encode(text), "labels": _LABELS, **more}


def _network(**options):
    return {
        "name": "shop_back",
        "spec": {"Driver": "overlay", "Labels": _LABELS, **options},
    }


def _spec(image="web:1", **container):
    return {
        "Labels": _LABELS,
        "TaskTemplate": {
            "ContainerSpec": {"Image": image, "Env": ["A=1", "B=2"], **container}
        },
        "Mode": {"Replicated": {"Replicas": 2}},
    }


def _shop():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    return provider


def _store(provider, kind, object_id, name, **spec):
    """Store an object as `docker stack deploy` does, under its plain name."""
    stored = {
        "ID": object_id,
        "Version": {"Index": 1},
        "Spec": {"Name": name, "Labels": _LABELS, **spec},
    }
    provider.swarm.objects.stored[kind][object_id] = stored


def _store_secret(provider, content):
    _store(provider, "secrets", "secret-plain", "shop_motd")
    provider.swarm.objects.contents["secret-plain"] = content


def _use(provider, **references):
    return provider.create("Service", {"name": "shop_web", "spec": _spec(**references)})


def _secrets(object_id):
    return [{"File": {"Name": "motd"}, "SecretID": object_id, "SecretName": object_id}]


def _task_ids(provider):
    return sorted(
        task["ID"]
        for task in provider.swarm.objects.tasks.values()
        if task["Status"]["State"] == "running"
    )


def _stored(provider, kind):
    return sorted(provider.swarm.objects.stored[kind])


class TestConfigs:
    def test_a_config_with_the_plain_name_and_the_same_content_is_adopted(self):
        provider = _shop()
        _store(provider, "configs", "config-plain", "shop_motd", Data=_encode("hello"))

        resource = provider.create("Config", _content())

        assert resource.state["configId"] == "config-plain"
        assert resource.state["objectName"] == "shop_motd"

    def test_a_preview_shows_the_adopted_config(self):
        provider = _shop()
        _store(provider, "configs", "config-plain", "shop_motd", Data=_encode("hello"))

        assert provider.foresee("Config", _content()) == {
            "configId": "config-plain",
            "objectName": "shop_motd",
        }

    @pytest.mark.parametrize(
        "changed", [{"data": _encode("new")}, {"templating": {"Name": "golang"}}]
    )
    def test_a_config_with_other_content_is_deleted_once_it_is_unused(self, changed):
        provider = _shop()
        _store(provider, "configs", "config-plain", "shop_motd", Data=_encode("hello"))

        resource = provider.create("Config", _content() | changed)

        assert resource.state["objectName"].startswith("shop_motd-")
        assert _stored(provider, "configs") == [resource.id]

    def test_a_config_of_another_stack_stays(self):
        provider = _shop()
        _store(
            provider,
            "configs",
            "theirs",
            "shop_motd",
            Data=_encode("hello"),
            Labels={"a": "b"},
        )

        resource = provider.create("Config", _content())

        assert _stored(provider, "configs") == sorted([resource.id, "theirs"])


class TestSecrets:
    def test_a_secret_with_the_same_content_on_a_host_is_adopted(self):
        provider = _shop()
        _store_secret(provider, b"hello")
        _use(provider, Secrets=_secrets("secret-plain"))

        assert provider.create("Secret", _content()).id == "secret-plain"

    def test_a_secret_with_other_content_is_not_adopted(self):
        provider = _shop()
        _store_secret(provider, b"other")
        _use(provider, Secrets=_secrets("secret-plain"))

        assert (
            provider.create("Secret", _content())
            .state["objectName"]
            .startswith("shop_motd-")
        )

    def test_a_secret_that_no_task_uses_is_not_adopted(self):
        provider = _shop()
        _store_secret(provider, b"hello")

        assert (
            provider.create("Secret", _content())
            .state["objectName"]
            .startswith("shop_motd-")
        )

    def test_a_secret_on_an_unreachable_host_is_not_adopted(self):
        provider = _shop()
        _store_secret(provider, b"hello")
        _use(provider, Secrets=_secrets("secret-plain"))
        provider.machines.kill("worker-0")
        for task in provider.swarm.objects.tasks.values():
            task["NodeID"] = provider.machines.all["worker-0"].node_id

        assert (
            provider.create("Secret", _content())
            .state["objectName"]
            .startswith("shop_motd-")
        )

    def test_a_templated_secret_is_not_adopted(self):
        provider = _shop()
        _store(
            provider,
            "secrets",
            "secret-plain",
            "shop_motd",
            Templating={"Name": "golang"},
        )
        provider.swarm.objects.contents["secret-plain"] = b"hello"
        _use(provider, Secrets=_secrets("secret-plain"))

        resource = provider.create("Secret", _content(templating={"Name": "golang"}))

        assert resource.id != "secret-plain"

    def test_a_secret_with_the_same_driver_is_adopted(self):
        provider = _shop()
        _store(
            provider, "secrets", "secret-plain", "shop_motd", Driver={"Name": "vault"}
        )

        resource = provider.create(
            "Secret",
            {"name": "shop_motd", "labels": _LABELS, "driver": {"Name": "vault"}},
        )

        assert resource.id == "secret-plain"


class TestNetworks:
    def test_a_network_with_the_same_options_is_adopted(self):
        provider = _shop()
        first = provider.create("Network", _network(Options={"encrypted": ""}))

        assert (
            provider.create("Network", _network(Options={"encrypted": ""})).id
            == first.id
        )
        assert provider.foresee("Network", _network(Options={"encrypted": ""})) == {
            "networkId": first.id,
            "objectName": "shop_back",
        }

    def test_an_external_network_is_used_whatever_its_owner_and_options(self):
        provider = _shop()
        first = provider.create("Network", _network(Options={"encrypted": ""}))
        inputs = {"name": "shop_back", "spec": {"Driver": "overlay"}, "external": True}

        assert provider.create("Network", inputs).id == first.id
        assert _stored(provider, "networks") == [first.id]

    @pytest.mark.parametrize(
        "changed",
        [
            {"Options": {"encrypted": ""}},
            {"Attachable": True},
            {"Labels": {**_LABELS, "a": ""}},
        ],
    )
    def test_a_network_with_other_options_is_created_beside_the_old_one(self, changed):
        provider = _shop()
        first = provider.create("Network", _network())
        _use_network(provider, first.id)

        second = provider.create("Network", _network(**changed))

        assert second.state["objectName"].startswith("shop_back-")
        assert _stored(provider, "networks") == sorted([first.id, second.id])

    def test_services_move_to_the_new_network_before_the_old_one_is_deleted(self):
        provider = _shop()
        first = provider.create("Network", _network())
        service = _use_network(provider, first.id)

        moved = provider.run_all(
            [
                (
                    "Network",
                    lambda type_: type_.create(
                        provider.context(), _network(Attachable=True)
                    ),
                ),
                ("Service", lambda type_: _move(provider, type_, service)),
            ]
        )

        assert _stored(provider, "networks") == [moved[0].id]
        assert _stored(provider, "services") == [service.id]

    def test_the_plain_name_is_used_again_once_it_is_free(self):
        provider = _shop()
        first = provider.create("Network", _network())
        provider.create("Network", _network(Attachable=True))
        provider.delete(first)

        assert (
            provider.create("Network", _network(Internal=True)).state["objectName"]
            == "shop_back"
        )

    def test_a_refresh_accepts_the_name_with_a_hash(self):
        provider = _shop()
        _use_network(provider, provider.create("Network", _network()).id)
        resource = provider.create("Network", _network(Attachable=True))

        assert provider.read(resource) == resource

    @pytest.mark.parametrize("operation", ["create", "foresee"])
    def test_a_subnet_that_is_taken_is_refused(self, operation):
        provider = _shop()
        ipam = {"IPAM": {"Config": [{"Subnet": "10.7.0.0/24"}]}}
        provider.create("Network", _network(**ipam))

        with pytest.raises(kit.ResourceError) as caught:
            getattr(provider, operation)("Network", _network(Attachable=True, **ipam))

        assert str(caught.value) == (
            "Network 'shop_back' needs the subnet 10.7.0.0/24, "
            "which network 'shop_back' uses. The new network is created before the old one "
            "is deleted, so choose another subnet."
        )


def _use_network(provider, network_id):
    spec = _spec()
    spec["TaskTemplate"]["Networks"] = [{"Target": network_id}]
    return provider.create("Service", {"name": "shop_web", "spec": spec})


async def _move(provider, type_, service):
    """Update a service to the newest network."""
    inputs = {**service.inputs, "spec": {**service.inputs["spec"]}}
    newest = list(provider.swarm.objects.stored["networks"])[-1]
    inputs["spec"]["TaskTemplate"] = {
        **inputs["spec"]["TaskTemplate"],
        "Networks": [{"Target": newest}],
    }
    return await type_.update(provider.context(), service.id, service.state, inputs)


@pytest.mark.parametrize(
    ("kind", "inputs", "changed"),
    [
        ("Config", _content(), _content("new")),
        ("Secret", _content(), _content("new")),
        ("Network", _network(), _network(Attachable=True)),
        (
            "Service",
            {"name": "shop_web", "spec": _spec()},
            {"name": "shop_site", "spec": _spec()},
        ),
    ],
)
def test_an_object_that_another_resource_adopts_is_not_deleted(kind, inputs, changed):
    provider = _shop()
    resource = provider.create(kind, inputs)

    async def give_up_and_want_again():
        process = ProviderProcess(provider._make_client())
        assert (await process.diff(resource, **changed)).replaces
        await process.create(kind, resource.inputs)
        await process.delete(resource)

    virtual_time.run(give_up_and_want_again())

    assert _stored(provider, f"{kind.lower()}s") == [resource.id]


def test_a_removed_object_is_deleted_after_a_refresh_in_the_same_run():
    provider = _shop()
    resource = provider.create("Config", _content())

    async def refresh_and_delete():
        process = ProviderProcess(provider._make_client())
        assert await process.read(resource) == resource
        await process.delete(resource)

    virtual_time.run(refresh_and_delete())

    assert _stored(provider, "configs") == []


def test_a_service_that_another_resource_has_is_not_replaced_by_one_of_another_mode():
    provider = _shop()
    resource = provider.create("Service", {"name": "shop_web", "spec": _spec()})

    async def declare_twice():
        process = ProviderProcess(provider._make_client())
        await process.diff(resource)
        await process.create(
            "Service",
            {"name": "shop_web", "spec": {**_spec(), "Mode": {"Global": {}}}},
            "other",
        )

    with pytest.raises(
        kit.ResourceError, match="belongs to another resource of the program already"
    ):
        virtual_time.run(declare_twice())

    assert _stored(provider, "services") == [resource.id]


class TestServices:
    def test_a_spec_in_another_order_restarts_no_task(self):
        provider = _shop()
        provider.create(
            "Service", {"name": "shop_web", "spec": _spec(Hosts=["1 a", "2 b"])}
        )
        before = _task_ids(provider)

        provider.create(
            "Service",
            {
                "name": "shop_web",
                "spec": _spec(Hosts=["2 b", "1 a"], Env=["B=2", "A=1"]),
            },
        )

        assert _task_ids(provider) == before

    def test_a_digest_added_by_stack_deploy_stays(self):
        provider = _shop()
        provider.create(
            "Service", {"name": "shop_web", "spec": _spec("web:1@sha256:aa")}
        )
        before = _task_ids(provider)

        resource = provider.create(
            "Service", {"name": "shop_web", "spec": _spec("web:1")}
        )

        assert _task_ids(provider) == before
        assert provider.read(resource) == resource

    def test_a_preview_reports_an_adoption_without_changes(self):
        provider = _shop()
        resource = provider.create("Service", {"name": "shop_web", "spec": _spec()})

        assert provider.foresee("Service", {"name": "shop_web", "spec": _spec()}) == {
            "serviceId": resource.id,
            "image": UNKNOWN,
        }
        assert provider.infos == [
            "Service 'shop_web' exists already and is adopted as it is; no task restarts."
        ]

    def test_a_preview_reports_what_an_adoption_changes(self):
        provider = _shop()
        provider.swarm.objects.digests = {"web:1": "sha256:aa"}
        provider.create("Service", {"name": "shop_web", "spec": _spec()})

        provider.foresee(
            "Service",
            {"name": "shop_web", "spec": _spec(Env=["B=3", "C=1"], Hosts=["1 a"])},
        )

        assert provider.warnings == [
            "Service 'shop_web' exists already and is adopted; its tasks restart. Changes:\n"
            "  TaskTemplate.ContainerSpec.Env[A]: #e77f00f4 -> (absent)\n"
            "  TaskTemplate.ContainerSpec.Env[B]: #6047d21d -> #6316718d\n"
            "  TaskTemplate.ContainerSpec.Env[C]: (absent) -> #92132b3f\n"
            "  TaskTemplate.ContainerSpec.Hosts[1 a]: (absent) -> '1 a'"
        ]

    def test_a_preview_refuses_a_service_without_the_stacks_label(self):
        provider = _shop()
        provider.create(
            "Service", {"name": "shop_web", "spec": {**_spec(), "Labels": {}}}
        )

        with pytest.raises(
            kit.ResourceError, match="exists already and was made by hand"
        ):
            provider.foresee("Service", {"name": "shop_web", "spec": _spec()})

    @pytest.mark.parametrize("kill", [[], ["manager-0", "worker-0"]])
    def test_a_preview_needs_no_client(self, kill):
        provider = _shop()
        for host in kill:
            provider.machines.kill(host)

        assert provider.foresee("Service", {"name": "shop_web", "spec": _spec()}) == {
            "serviceId": UNKNOWN,
            "image": UNKNOWN,
        }


class TestJobs:
    def _job(self, image="job:1", **more):
        return {
            **_spec(image),
            "Mode": {"ReplicatedJob": {"TotalCompletions": 1}},
            **more,
        }

    def test_a_new_account_alone_does_not_rerun_a_job(self):
        provider = _shop()
        resource = provider.create("Service", {"name": "shop_job", "spec": self._job()})

        provider.update(
            resource,
            registryAuth={"username": "u", "password": "2", "serveraddress": "r"},
        )

        assert len(provider.swarm.objects.tasks) == 1

    def test_another_spec_reruns_a_job(self):
        provider = _shop()
        resource = provider.create("Service", {"name": "shop_job", "spec": self._job()})

        provider.update(resource, spec=self._job("job:2"))

        assert len(provider.swarm.objects.tasks) == 2

    def test_a_failed_job_runs_again(self):
        provider = _shop()
        provider.swarm.objects.logs["broken:1"] = b"migrating\nno such table\n"
        spec = self._job("broken:1")
        spec["TaskTemplate"]["RestartPolicy"] = {"Condition": "none"}
        with pytest.raises(kit.InitializationFailed) as caught:
            provider.create("Service", {"name": "shop_job", "spec": spec})
        resource = swarm_provider.Resource(
            "Service", caught.value.resource_id, {"name": "shop_job", "spec": spec}
        )

        with pytest.raises(kit.InitializationFailed):
            provider.update(resource)

        assert len(provider.swarm.objects.tasks) == 2

    def test_a_failed_job_quotes_the_end_of_its_log(self):
        provider = _shop()
        provider.swarm.objects.logs["broken:1"] = b"migrating\nno such table\n"
        spec = self._job("broken:1")
        spec["TaskTemplate"]["RestartPolicy"] = {"Condition": "none"}

        with pytest.raises(kit.InitializationFailed) as caught:
            provider.create("Service", {"name": "shop_job", "spec": spec})

        assert str(caught.value) == (
            "Service 'shop_job' failed: 0 of 1 tasks of the job are complete; "
            "tasks report: task: non-zero exit (1).\n"
            "Its log ends with:\n"
            "  migrating\n"
            "  no such table"
        )
