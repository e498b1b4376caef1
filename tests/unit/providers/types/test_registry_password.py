"""RegistryPassword against the server that answers for Azure Resource Manager in the sandbox."""

import asyncio
import contextlib
import http.client
import os
import ssl
import urllib.parse

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import azure_login, image_registry
from azure_swarm.providers.swarm.types import registry_password
from azure_swarm.sandbox import endpoint, home, registries
from tests import certificates
from tests.doubles import virtual_time
from tests.unit.sandbox import azure

_REGISTRY = {"registryName": "images", "resourceGroupName": "rg"}
_ID = f"{azure.ARM_GROUP}/providers/Microsoft.ContainerRegistry/registries/images"
_TOKEN = f"{_ID}/tokens/images-pull"
_PLACE = {"location": "westeurope", "resourceGroupName": "rg"}
_AZ = """#!/bin/sh
case "$*" in *--subscription*00000000*) ;; *) echo "another tenant" >&2; exit 1 ;; esac
case $2 in
show) echo '{"environmentName": "AzureUSGovernment"}' ;;
*) echo '{"accessToken": "sandbox", "expiresOn": "2999-01-01 00:00:00.000000",\
 "expires_on": 32472144000}' ;;
esac
"""
_Requests = list[tuple[str, str, str]]
_GITHUB = {
    "ARM_CLIENT_SECRET": "",
    "ARM_USE_OIDC": "true",
    "ACTIONS_ID_TOKEN_REQUEST_URL": "https://{}:{}/github?version=1",
    "ACTIONS_ID_TOKEN_REQUEST_TOKEN": "job",
}
_DEFAULT = {
    "ARM_USE_DEFAULT_AZURE_CREDENTIAL": "true",
    "AZURE_TOKEN_CREDENTIALS": "EnvironmentCredential",
    "AZURE_TENANT_ID": home.SUBSCRIPTION,
    "AZURE_CLIENT_ID": home.SUBSCRIPTION,
    "AZURE_CLIENT_SECRET": "default",
}


class _Endpoint(endpoint.Endpoint):
    """The server, with its requests, the passwords in its answers, and a status with
    which it refuses the next one.
    """

    def answer(self, method, target, body, login):
        parts = urllib.parse.urlsplit(target)
        self.requests.append((method, parts.path, body.decode()))
        if parts.path == "/github":
            return 200, {}, {"value": urllib.parse.parse_qs(parts.query)["audience"][0]}
        if self.refusals and method == "POST" and "generateCredentials" in target:
            return (
                self.refusals.pop(),
                {"Retry-After": "0"},
                {"error": {"code": "Busy", "message": "Not now."}},
            )
        status, headers, content = super().answer(method, target, body, login)
        self.values.update(
            password["value"] for password in content.get("passwords", ())
        )
        return status, headers, content

    def __init__(self, place, types, values):
        self.values = values
        self.requests: _Requests = []
        self.refusals: list[int] = []
        super().__init__(place, types)


class _Cloud:
    """A registry with a token, and the server."""

    def __init__(self, folder):
        self.place = home.Home(folder, f"unit-{os.getpid()}", "/nowhere")
        self.azure = azure.Azure(folder)
        self.values: set[str] = set()

    @contextlib.asynccontextmanager
    async def serve(self):
        server = _Endpoint(self.place, self.azure.types.values(), self.values)
        server.start()
        try:
            yield server
        finally:
            await asyncio.to_thread(server.shutdown)
            server.server_close()

    def run(self, scenario):
        """Run a scenario in real time, with a new process's resource type."""

        async def main():
            async with self.serve() as server:
                return await scenario(registry_password.RegistryPassword(), server)

        return virtual_time.run_in_real_time(main())

    def list_valid(self):
        """Return the passwords that the registry accepts, by name."""
        token = self.azure.types["Token"].require(_TOKEN)
        hashes = {
            registries.hash_login("images-pull", value): value for value in self.values
        }
        return {
            name: hashes[password["hash"]]
            for name, password in token.facts["passwords"].items()
        }


@pytest.fixture
def cloud(tmp_path, monkeypatch):
    cloud = _Cloud(tmp_path)
    cloud.azure.create("ResourceGroup", _PLACE)
    cloud.azure.create("Registry", {**_REGISTRY, **_PLACE, "sku": {"name": "Basic"}})
    actions = ["repositories/*/content/read"]
    cloud.azure.create(
        "ScopeMap", {**_REGISTRY, "scopeMapName": "images-pull", "actions": actions}
    )
    scope = {"scopeMapId": f"{_ID}/scopeMaps/images-pull"}
    cloud.azure.create("Token", {**_REGISTRY, "tokenName": "images-pull", **scope})
    certificates.trust_only_sandbox(tmp_path)
    for name, value in cloud.place.make_environment(os.environ).items():
        monkeypatch.setenv(name, value)
    return cloud


async def _create(type_):
    return await type_.create(
        azure.CONTEXT, type_.check({"tokenId": _TOKEN}, {}).inputs
    )


async def _rotate(type_, before, rotation="2027"):
    """Compare and create, as Pulumi does to replace a resource."""
    inputs = type_.check({"tokenId": _TOKEN, "rotation": rotation}, {}).inputs
    assert type_.diff(_get_state(before), inputs)["rotation"].replace is True
    assert type_.deletes_first(_get_state(before), inputs) is False
    return await type_.create(azure.CONTEXT, inputs)


def _get_state(created):
    return {"tokenId": _TOKEN, "rotation": "", **created.outputs}


async def _read(type_, created):
    return await type_.read(azure.CONTEXT, created.id, _get_state(created))


async def _delete(type_, created):
    await type_.delete(azure.CONTEXT, created.id, _get_state(created))


def test_a_rotation_keeps_the_old_password_until_that_is_deleted(cloud):
    async def scenario(type_, _):
        old = await _create(type_)
        new = await _rotate(type_, old)
        assert cloud.list_valid() == {
            "password1": old.outputs["value"],
            "password2": new.outputs["value"],
        }

        await _delete(type_, old)
        assert cloud.list_valid() == {"password2": new.outputs["value"]}

        newest = await _rotate(type_, new, "2028")
        assert cloud.list_valid() == {
            "password1": newest.outputs["value"],
            "password2": new.outputs["value"],
        }

    cloud.run(scenario)


def test_an_interrupted_rotation_never_takes_the_password_that_is_in_use(cloud):
    old = cloud.run(lambda type_, _: _create(type_))
    # The process ended before Pulumi knew the result.
    cloud.run(lambda type_, _: _rotate(type_, old))

    new = cloud.run(lambda type_, _: _rotate(type_, old))

    assert cloud.list_valid() == {
        "password1": old.outputs["value"],
        "password2": new.outputs["value"],
    }


def test_the_end_of_an_old_rotation_does_not_delete_a_later_password(cloud):
    async def scenario(type_, _):
        first = await _create(type_)
        second = await _rotate(type_, first)
        # The first one was not deleted, since that `up` failed.
        third = await _rotate(type_, second, "2028")
        await _delete(type_, first)
        await _delete(type_, second)
        return third

    third = cloud.run(scenario)

    assert cloud.list_valid() == {"password1": third.outputs["value"]}


def test_a_forced_replacement_gets_the_other_password(cloud):
    old = cloud.run(lambda type_, _: _create(type_))

    # With `--replace`, Pulumi does not compare.
    new = cloud.run(lambda type_, _: _create(type_))

    assert cloud.list_valid() == {
        "password1": old.outputs["value"],
        "password2": new.outputs["value"],
    }


def test_a_refresh_finds_the_password_until_it_is_deleted(cloud):
    async def scenario(type_, _):
        created = await _create(type_)
        before = await _read(type_, created)
        await _delete(type_, created)
        return [before, await _read(type_, created)]

    before, after = cloud.run(scenario)

    assert before is not None
    assert before.inputs == {"tokenId": _TOKEN, "rotation": ""}
    assert after is None


def test_a_password_is_gone_with_its_token(cloud):
    created = cloud.run(lambda type_, _: _create(type_))
    cloud.azure.delete("Token", _TOKEN)

    assert cloud.run(lambda type_, _: _read(type_, created)) is None


def test_azures_refusal_is_one_sentence(cloud):
    cloud.azure.delete("Token", _TOKEN)

    with pytest.raises(
        kit.ResourceError, match=r"^Azure Resource Manager: .*images-pull was not found"
    ) as caught:
        cloud.run(lambda type_, _: _create(type_))

    assert "\n" not in str(caught.value)


def test_a_step_that_fails_in_the_sandbox_is_named(cloud, monkeypatch):
    async def fail(*_arguments):
        raise kit.ResourceError("A step in container 'registry' failed.")

    monkeypatch.setattr(cloud.azure.types["Token"], "generate_password", fail)

    with pytest.raises(kit.ResourceError, match="A step in container 'registry'"):
        cloud.run(lambda type_, _server: _create(type_))


def test_a_request_is_repeated_while_azure_is_busy(cloud):
    async def scenario(type_, server):
        server.refusals = [429]
        return await _create(type_)

    assert cloud.run(scenario).outputs["value"]


@pytest.mark.parametrize(
    ("login", "sent"),
    [
        ({}, "client_secret=sandbox"),
        (
            {
                "ARM_CLIENT_SECRET": "",
                "ARM_USE_OIDC": "true",
                "ARM_OIDC_TOKEN": "proof",
            },
            "client_assertion=proof",
        ),
        (_GITHUB, "client_assertion=api%3A%2F%2FAzureADTokenExchange"),
        ({**_GITHUB, "ARM_OIDC_AUDIENCE": "ours"}, "client_assertion=ours"),
        (_DEFAULT, "client_secret=default"),
    ],
)
def test_the_login_is_that_of_azure_native(cloud, monkeypatch, login, sent):
    for name, value in login.items():
        monkeypatch.setenv(name, value.format(*cloud.place.arm_address))

    async def scenario(type_, server):
        await _create(type_)
        return server.requests

    (body,) = [body for _, path, body in cloud.run(scenario) if path.endswith("/token")]
    assert sent in body.split("&")


@pytest.fixture
def az(tmp_path, monkeypatch):
    """A login that only the subscription of the registry leads to, in another cloud
    than the public one.
    """
    program = tmp_path / "az"
    program.write_text(_AZ)
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    return program


@pytest.mark.usefixtures("az")
def test_without_a_service_principal_the_login_is_that_of_az(cloud, monkeypatch):
    monkeypatch.delenv("ARM_CLIENT_SECRET")

    assert cloud.run(lambda type_, _: _create(type_)).outputs["value"]


@pytest.mark.usefixtures("az")
@pytest.mark.parametrize(
    ("login", "host"),
    [
        (azure_login.Login.CLI, "https://management.usgovcloudapi.net"),
        (azure_login.Login.SECRET, "https://management.azure.com"),
    ],
)
def test_az_also_decides_on_the_cloud(login, host, monkeypatch):
    for name in ("ARM_METADATA_HOSTNAME", "ARM_ENVIRONMENT", "AZURE_ENVIRONMENT"):
        monkeypatch.delenv(name, raising=False)

    assert azure_login.find_host(login, home.SUBSCRIPTION) == host


@pytest.mark.parametrize("token_id", [_TOKEN, kit.UNKNOWN])
def test_a_preview_refuses_a_missing_login(az, monkeypatch, token_id):
    az.write_text("#!/bin/sh\nexit 1\n")
    monkeypatch.delenv("ARM_CLIENT_SECRET", raising=False)
    preview = registry_password.RegistryPassword().preview_create(
        azure.CONTEXT, {"tokenId": token_id}
    )

    with pytest.raises(
        kit.ResourceError, match=r"^'az' must be logged in .*: run 'az login'"
    ):
        virtual_time.run_in_real_time(preview)


def test_a_login_that_fails_is_named(cloud, az, monkeypatch):
    monkeypatch.delenv("ARM_CLIENT_SECRET")
    az.write_text("#!/bin/sh\nexit 1\n")

    with pytest.raises(
        kit.ResourceError,
        match=(
            "The request used the login of 'az', because no ARM_ environment variable "
            "selects another method"
        ),
    ):
        cloud.run(lambda type_, _: _create(type_))


def test_an_unknown_cloud_is_named(cloud, monkeypatch):
    monkeypatch.delenv("ARM_METADATA_HOSTNAME")
    monkeypatch.setenv("ARM_ENVIRONMENT", "germany")

    with pytest.raises(
        kit.ResourceError, match="must be public, usgovernment or china; got 'germany'"
    ):
        cloud.run(lambda type_, _: _create(type_))


class _Firewall:
    """A registry that lets this machine in at the third request."""

    def __init__(self):
        self.requests = 0

    def find_digest(self, _reference):
        """Refuse or answer."""
        self.requests += 1
        if self.requests < 3:
            raise image_registry.RegistryError(
                "client with IP 198.51.100.7 is not allowed access", 403
            )
        return ""


def test_new_rules_of_a_firewall_are_waited_for(monkeypatch):
    firewall = _Firewall()
    monkeypatch.setattr(image_registry, "Repository", lambda *_: firewall)
    state = {
        "tokenId": _TOKEN,
        "rotation": "",
        "value": "it",
        "name": "password1",
        "creationTime": "now",
    }
    type_ = registry_password.RegistryPassword()
    inputs = type_.check(
        {"tokenId": _TOKEN, "server": "images", "sources": ["198.51.100.7"]}, {}
    ).inputs

    kept = virtual_time.run_in_real_time(
        type_.update(azure.CONTEXT, f"{_TOKEN}/password1", state, inputs)
    )

    assert firewall.requests == 3
    assert kept == {key: state[key] for key in ("value", "name", "creationTime")}


def test_the_emulator_keeps_a_connection_open_as_azure_does(cloud):
    def request_twice():
        trust = ssl.create_default_context(cafile=os.environ["REQUESTS_CA_BUNDLE"])
        connection = http.client.HTTPSConnection(
            *cloud.place.arm_address, context=trust
        )
        with contextlib.closing(connection):
            for _ in range(2):
                connection.request("GET", "/metadata/endpoints")
                response = connection.getresponse()
                assert b"resourceManager" in response.read()
                assert not response.will_close

    cloud.run(lambda _type, _server: asyncio.to_thread(request_twice))
