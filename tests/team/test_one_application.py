"""`up APPLICATION`, and applications in other repositories."""

import json
import os
import re
import shutil
import subprocess
import types
from unittest import mock

import pytest

from azure_swarm.migrations import format_4
from azure_swarm.operate.deployment import targets
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.types import service
from azure_swarm.releases import origins, record, storage, versions
from tests import manual, variations
from tests.team import checkouts, notes, outages, proxy
from tests.team.lab import FAST, PAUSING, WEB

SITE = {**WEB, "ports": ["80:80"]}
BLOG = {**WEB, "ports": ["8080:80"], "healthcheck": {"test": "true"}}
NOTES = "notes=../compose.yaml"
REFUSAL = "Application 'notes' cannot be released alone"


def make_routed(name, port=80):
    labels = {f"traefik.http.routers.{name}.rule": f"Host(`{name}.acme.com`)"}
    return {**WEB, "labels": labels, "expose": [port]}


def make_config(content):
    return {"settings": {"content": content}}


def start(lab, web=SITE, blog_web=BLOG, stack="dev", **settings):
    """Return the checkouts of `notes` and of its sibling `blog`, which are not yet deployed."""
    ada = lab.start({"web": web}, stacks=[stack])
    blog = checkouts.Checkout(lab, "ada")
    blog.folder = ada.folder.parent / "blog"
    blog.compose({"web": blog_web})
    blog.code("b1")
    blog.git("init", "--initial-branch=main")
    blog.commit()
    applications = [NOTES, "blog=../../blog/compose.yaml"]
    ada.set(
        stack, applications=applications, publicPorts=["auto", 81, 8080], **settings
    )
    ada.commit()
    return ada, blog


def read_commits(checkout, stack="dev"):
    """Return the commit of each application in the running release, and whether it was dirty."""
    rows = checkout.must(f"releases -s {stack} --json").json
    (applications,) = [row["applications"] for row in rows if row["running"]]
    return {name: (one["commit"], one["dirty"]) for name, one in applications.items()}


def read_state(checkout, stack="dev"):
    """Return the inputs and outputs of each resource, by URN."""
    export = checkout.pulumi(f"stack export -s {stack} --show-secrets").json
    return {
        entry["urn"]: (entry.get("inputs"), entry.get("outputs"))
        for entry in export["deployment"]["resources"]
        if not entry.get("delete")
    }


def list_changed(before, after):
    """List the names of the resources that differ between two states."""
    urns = [urn for urn in before | after if before.get(urn) != after.get(urn)]
    return {urn.rpartition("::")[2] for urn in urns}


def read_outputs(state):
    return next(state[urn][1] for urn in state if "::pulumi:pulumi:Stack::" in urn)


def assert_only_web_changed(before, after, stack="dev", failed=""):
    own = {"notes_web", "notes_web-build", "notes_web-push"}
    # The swarm's input `mounts` has only the deployed mounts of the other applications.
    shared = {"swarm-releases", f"notes-{stack}"}
    changed = list_changed(before, after) - {"swarm"}
    assert {name for name in changed if not name.startswith("sites_")} == own | shared
    for urn in before:
        if "Service::sites_" in urn:
            assert after[urn][1]["spec"] == before[urn][1]["spec"]
    old = read_outputs(before)
    new = read_outputs(after)
    old_image = old["images"]["notes_web"]
    new_image = new["images"]["notes_web"]
    assert old_image != new_image
    expected = json.loads(json.dumps(old).replace(old_image, new_image))
    if failed:
        # The output `stacks` now has the images that this failed release has left.
        expected["stacks"][failed] = mock.ANY
    assert new == expected


@pytest.mark.long
def test_an_application_is_released_after_a_failover(lab, monkeypatch):
    ada = lab.start({"web": WEB, "db": notes.DATABASE}, volumes=notes.VOLUMES)
    ada.set("dev", workers="1", storageHost="worker-0")
    ada.must("up --yes")
    hosts = outages.Outages(lab, monkeypatch)
    ada.must("recover --to manager-0 --yes")
    ada.code("v2")

    ada.must("up notes --yes")

    assert lab.running()["web"] == "v2"
    assert hosts.find_disk_host() == "manager-0"


@pytest.mark.long
def test_the_draft_of_another_application_is_not_published(lab):
    ada, blog = start(lab)
    ada.must("up --yes")
    before = read_state(ada)
    tasks = lab.tasks("blog_web")
    ada.code("v2")
    commit = ada.commit()
    blog.code("draft")
    draft = {"renamed": {**WEB, "ports": ["9000:80"]}, "db": notes.DATABASE}
    blog.compose(draft, volumes=notes.VOLUMES)
    section = "docs/applications.md#release-one-application"
    preview, up, releases = (
        line.partition(" ")[2] for line in manual.list_commands(section)
    )

    ada.must(preview)
    ada.must(f"{up} --yes")
    table, verdict = ada.must(releases).stdout.split("\n\n")
    heads, newest, _first, deployed = table.splitlines()

    assert lab.running() == {"web": "v2", "blog_web": "b1"}
    assert lab.tasks("blog_web") == tasks
    assert sorted(ada.builds) == ["b1", "v1", "v2"]
    assert_only_web_changed(before, read_state(ada))
    assert heads.split()[3:6] == ["commit", "blog", "notes"]
    assert newest.split()[4:6] == [blog.git("rev-parse", "HEAD")[:10], commit[:10]]
    assert deployed == f"The deployed commit is {commit[:10]}."
    assert verdict.startswith(f"Healthy. Release 2, commit {commit[:10]} (blog at ")


@pytest.mark.long
@pytest.mark.parametrize("stack", ["dev", "prod"])
def test_a_clone_without_the_sibling_releases_behind_the_proxy(lab, stack):
    ada, blog = start(
        lab, make_routed("notes"), stack=stack, sites="true", monitoring="true"
    )
    ada.set(stack, notify="ops@acme.com")
    blog.compose(
        {"web": make_routed("blog"), "db": notes.DATABASE}, volumes=notes.VOLUMES
    )
    ada.release("v1", stack)
    before = read_state(ada, stack)
    bob = ada.clone("bob")
    bob.code("typo")
    assert bob.run(f"up notes -s {stack} --yes").code == 1
    bob.code("v2")
    bob.commit()

    bob.must(f"up notes -s {stack} --yes")

    assert bob.builds == ["typo", "v2"]
    assert_only_web_changed(before, read_state(ada, stack), stack)
    assert "\nNo drift" in ada.must(f"drift -s {stack}").stdout
    specs = lab.specs(stack)
    ada.pull(bob)
    ada.must(f"up -s {stack} --yes")
    assert lab.specs(stack) == specs
    assert notes.list_numbers(ada, stack) == ["2 runs", 1]


def test_the_failed_release_of_another_application_can_still_be_rolled_back(any_lab):
    lab = any_lab
    ada, blog = start(lab)
    web = {**BLOG, "configs": ["settings"], "deploy": PAUSING}
    blog.compose({"web": web}, configs=make_config("old"))
    ada.must("up --yes")
    blog.code("broken")
    added = {"image": "redis:8", "deploy": FAST}
    blog.compose({"web": web, "cache": added}, configs=make_config("new"))
    assert ada.run("up blog --yes").code != 0
    before = read_state(ada)
    ada.code("v2")

    ada.must("up notes --yes")

    assert_only_web_changed(before, read_state(ada), failed="blog")
    assert notes.list_numbers(ada) == [2, 1]
    ada.must("rollback --yes")
    assert (lab.running()["web"], lab.running()["blog_web"]) == ("v1", "broken")
    ada.must("rollback --application blog --yes")
    assert lab.running()["blog_web"] == "b1"
    blog.code("b2")
    blog.compose({"web": web}, configs=make_config("new"))
    ada.must("up blog --yes")
    assert lab.running() == {"web": "v1", "blog_web": "b2"}
    # The rollback of notes has outlasted the release of blog.
    ada.must("up --yes")
    assert lab.running() == {"web": "v1", "blog_web": "b2"}


def test_applications_that_share_a_network_and_a_config_release_separately(any_lab):
    lab = any_lab
    ada, blog = start(lab)
    mounted = {"configs": ["settings"]}
    ada.compose({"web": SITE | mounted}, configs=make_config("old"))
    blog.compose(
        {"web": BLOG | mounted},
        networks={"default": {"external": True, "name": "notes_default"}},
        configs={"settings": {"external": True, "name": "notes_settings"}},
    )
    ada.must("up --yes")
    ada.code("v2")
    blog.code("b2")

    ada.must("up notes --yes")
    assert lab.running() == {"web": "v2", "blog_web": "b1"}
    ada.must("up blog --yes")
    assert lab.running() == {"web": "v2", "blog_web": "b2"}
    assert notes.list_numbers(ada) == ["3 runs", 2, 1]
    ada.must("pulumi preview --expect-no-changes -s dev")

    ada.compose({"web": SITE | mounted}, configs=make_config("new"))
    text = refuse(ada, "preview --keep-images --use-checkout")
    assert "change 'notes_settings', which service 'blog_web' uses" in text
    ada.must("up --keep-images --use-checkout --yes")
    ada.must("up notes --yes")


@pytest.mark.long
def test_a_failure_that_the_proxy_depends_on_ends_cleanly(lab):
    web = make_routed("notes")
    ada, _blog = start(lab, web, sites="true")
    ada.must("up --yes")
    ada.code("broken")
    ada.compose({"web": web, "cache": {"image": "redis:8", "deploy": FAST}})
    error = kit.ResourceError("The provider refuses this update.")

    with mock.patch.object(service.Service, "preview_update", side_effect=error):
        refused = ada.run("up notes --yes")
    failed = ada.run("up notes --yes")

    # A crash of Pulumi exits with 2, and leaves its lock behind.
    assert (refused.code, failed.code) == (1, 1)
    assert str(error) in refused.text
    state = read_state(ada)
    (outputs,) = [state[urn][1] for urn in state if storage.TYPE in urn]
    data = json.loads(outputs["data"]["plaintext"])
    assert storage.decode({"data": data}).failed == ["notes_web"]


def refuse(checkout, command="up --keep-images"):
    """Return the output of an `up notes` that must be refused without any change."""
    before = read_state(checkout)
    result = checkout.run("up notes --yes")
    text = " ".join(result.text.split())
    assert result.code != 0
    assert REFUSAL in text
    assert f"run 'azure-swarm {command} --cloud azure'." in text
    assert list_changed(before, read_state(checkout)) == set()
    return text


def follow(checkout, text):
    """Run the command that a refusal names."""
    command = re.findall(r"run 'azure-swarm (.*?) --cloud azure'", text)[0]
    checkout.must(f"{command} --yes")


def list_sites(checkout):
    return [site["url"] for site in read_outputs(read_state(checkout))["sites"]]


def test_a_team_adds_and_changes_its_application_beside_an_unreleased_one(any_lab):
    lab = any_lab
    ada, blog = start(lab, make_routed("notes"), make_routed("blog"), sites="true")
    both = [NOTES, "blog=../../blog/compose.yaml"]
    ada.set("dev", applications=[NOTES], protect="true")
    ada.release("v1")
    tasks = lab.tasks("notes_web")
    ada.compose({"web": make_routed("draft")})
    ada.code("draft")
    ada.set("dev", applications=both)
    ada.commit()

    ada.must("up blog --yes")
    assert list_sites(ada) == ["https://blog.acme.com", "https://notes.acme.com"]

    web = {**make_routed("news"), "ports": ["8080:80"]}
    blog.compose({"front": web, "db": notes.DATABASE}, volumes=notes.VOLUMES)
    ada.must("up blog --yes")

    assert lab.running().keys() >= {"web", "blog_front", "blog_db"}
    assert "blog_web" not in lab.running()
    assert list_sites(ada) == ["https://news.acme.com", "https://notes.acme.com"]
    assert "blog_front:8080" in read_outputs(read_state(ada))["ingress"]
    assert (lab.running()["web"], lab.tasks("notes_web")) == ("v1", tasks)
    assert "draft" not in ada.builds
    specs = lab.specs()
    ada.must("up --keep-images --yes")
    assert lab.specs() == specs


@pytest.mark.long
def test_the_lock_still_protects_the_other_application(lab):
    ada, _blog = start(lab, protect="true")
    ada.release("v1")
    ada.code("v2")
    ada.commit()
    ada.must("up notes --yes")

    done = ada.pulumi("destroy --yes --skip-preview --continue-on-error -s dev")

    assert done.code != 0
    assert lab.running() == {"web": "v2", "blog_web": "b1"}


def test_the_other_application_needs_neither_its_repository_nor_its_secrets(any_lab):
    lab = any_lab
    web = {**make_routed("blog"), "secrets": ["key", "sample"], "env_file": "web.env"}
    ada, blog = start(lab, make_routed("notes"), sites="true")
    secrets = {"key": {"file": "key.txt"}, "sample": {"file": "sample.example"}}
    blog.compose(
        {"web": web, "db": notes.DATABASE}, secrets=secrets, volumes=notes.VOLUMES
    )
    for name in ("key.txt", "sample.example", "web.env"):
        blog.write(name, "KEY=of-the-blog\n")
    blog.commit()
    ada.release("v1")
    before = read_state(ada)
    shutil.rmtree(blog.folder)
    ada.code("v2")

    ada.must("up notes --yes")

    assert_only_web_changed(before, read_state(ada))


def test_a_port_that_the_other_application_keeps_local_stays_closed(fast_lab):
    ada, _blog = start(fast_lab, WEB, {**WEB, "ports": ["127.0.0.1:80:80"]})
    ada.set("dev", publicPorts=["auto"])
    ada.release("v1")
    ada.code("v2")

    ada.must("up notes --yes")

    assert read_outputs(read_state(ada))["ingress"] == {}


@pytest.mark.parametrize(
    ("settings", "reason"),
    variations.first(
        [
            ({"workers": 1}, "these shared settings have changed: hosts"),
            ({"notify": "ops@acme.com"}, "settings have changed: backups"),
            (
                {"publicPorts": [80, 443]},
                "close the ports [8080] of application 'blog'",
            ),
            ({"hostConfig": "hosts.yaml"}, "have changed: host config"),
        ]
    ),
)
def test_a_shared_change_needs_an_update_that_releases_nothing(
    fast_lab, settings, reason
):
    ada, blog = start(fast_lab, hostConfig="hosts.yaml")
    config = "#cloud-config\nwrite_files: [{path: /etc/team, content: %s}]\n"
    ada.write("deploy/hosts.yaml", config % "old")
    ada.release("v1")
    blog.code("draft")
    ada.code("v2")
    ada.set("dev", **settings)
    if "hostConfig" in settings:
        ada.write("deploy/hosts.yaml", config % "new")

    text = refuse(ada)
    follow(ada, text)
    ada.must("up notes --yes")

    assert reason in text
    assert (fast_lab.running()["web"], fast_lab.running()["blog_web"]) == ("v2", "b1")


@pytest.mark.long
def test_the_jump_host_is_not_replaced(fast_lab):
    ada, _blog = start(fast_lab)
    ada.release("v1")
    ada.set("dev", replaceHosts=[read_outputs(read_state(ada))["access"]["jumpName"]])

    assert "it would create the VM net-jump-" in refuse(ada)


def fail_beside(ada, blog, web):
    """Release the blog's `web`, while its worker fails."""
    blog.code("broken", "worker")
    blog.compose({"web": web, "worker": {**WEB, "build": "worker"}})
    assert ada.run("up blog --yes").code == 1


@pytest.mark.parametrize(
    ("rule", "is_first"),
    variations.first(
        [
            ("Host(`blog.acme.com`) && PathPrefix(`/public`)", False),
            ("Host(`blog.acme.com`) || Host(`shop.acme.com`)", False),
            ("Host(`news.acme.com`)", False),
            ("Host(`blog.acme.com`)", True),
        ]
    ),
)
def test_the_routes_of_a_partly_failed_release_stay(any_lab, rule, is_first):
    lab = any_lab
    ada, blog = start(lab, make_routed("notes"), make_routed("blog"), sites="true")
    both = [NOTES, "blog=../../blog/compose.yaml"]
    ada.set("dev", applications=both[:1] if is_first else both)
    ada.release("v1")
    ada.set("dev", applications=both)
    labels = {"traefik.http.routers.blog.rule": rule}
    fail_beside(ada, blog, make_routed("blog") | {"labels": labels})
    urls = [
        f"https://{host}.acme.com{path}"
        for host in ("blog", "shop", "news")
        for path in ("/admin", "/public")
    ]
    before = [proxy.request(lab, url) for url in urls]
    names = set(proxy.read_file(lab, "dev")["names"])
    ada.compose({"web": make_routed("diary")})

    ada.must("up notes --yes")

    assert [proxy.request(lab, url) for url in urls] == before
    assert proxy.request(lab, "https://diary.acme.com")[0] == "notes_web:80"
    assert names - {"notes.acme.com"} < set(proxy.read_file(lab, "dev")["names"])


def test_a_variable_changes_no_route_of_another_application(fast_lab):
    web = make_routed("blog")
    web["labels"] |= {
        "traefik.http.routers.blog.middlewares": "office",
        "traefik.http.middlewares.office.ipallowlist.sourcerange": "${OFFICE}",
    }
    office = {"OFFICE": "203.0.113.0/24"}
    ada, _blog = start(
        fast_lab, make_routed("notes"), web, sites="true", variables=office
    )
    ada.release("v1")
    ada.set("dev", variables={"OFFICE": "0.0.0.0/0"})

    text = ada.must("up notes --yes").text

    assert "0.0.0.0/0" not in json.dumps(proxy.read_file(fast_lab, "dev"))
    assert "keep their live routes" in text
    ada.must("up blog --yes")
    assert "0.0.0.0/0" in json.dumps(proxy.read_file(fast_lab, "dev"))


@pytest.mark.long
def test_the_advice_undoes_a_failed_release_that_would_block_it(fast_lab):
    ada, blog = start(fast_lab)
    blog.code("w1", "worker")
    blog.compose({"web": BLOG, "worker": {**WEB, "build": "worker"}})
    ada.release("v1")
    fail_beside(ada, blog, BLOG | {"environment": {"MODE": "new"}})
    ada.set("dev", workers=1)

    text = refuse(ada)

    assert "with 'azure-swarm rollback --application blog --cloud azure'" in text
    ada.must("rollback --application blog --yes")
    follow(ada, text)
    ada.must("up notes --yes")


def test_a_service_that_another_update_has_just_added_is_not_deleted(fast_lab):
    ada, blog = start(fast_lab)
    ada.release("v1")
    outdated = ada.pulumi("stack export -s dev").json
    blog.compose({"web": BLOG, "cache": {"image": "redis:8", "deploy": FAST}})
    ada.must("up blog --yes")
    limit = targets.limit

    def limit_earlier(_stack, request):
        public = types.SimpleNamespace(whole_export=outdated)
        return limit(types.SimpleNamespace(public=public), request)

    with mock.patch.object(targets, "limit", limit_earlier):
        result = ada.run("up notes --yes")

    assert "Another update has changed the stack" in result.text
    assert result.code == 1
    assert "blog_cache" in fast_lab.running()


def test_a_targeted_update_does_not_hide_a_removed_service(fast_lab):
    ada = fast_lab.start({"web": SITE, "worker": WEB})
    ada.release("v1")
    ada.compose({"web": SITE, "jobs": WEB})
    ada.pulumi(f"{notes.PLAIN_UP} --target '**::notes_web'")

    ada.must("up notes --yes")

    assert fast_lab.running().keys() == {"web", "jobs"}


def test_the_programs_own_resources_wait_for_a_full_update(any_lab):
    ada = any_lab.start({"web": SITE, "worker": WEB})
    program = """
import pulumi
from azure_swarm import stacks
from azure_swarm.providers.swarm import sdk

after = pulumi.ResourceOptions(depends_on=[stacks.main()])
sdk.RandomToken("own", {"length": 20}, after)
"""
    ada.write("deploy/__main__.py", program)
    ada.release("v1")
    before = read_state(ada)
    ada.write("deploy/__main__.py", program.replace("20", "30"))
    ada.code("typo")
    assert ada.run("up notes --yes").code == 1
    ada.code("v2")

    ada.must("up notes --yes")

    assert "own" not in list_changed(before, read_state(ada))
    ada.compose({"web": SITE})
    text = refuse(ada, "preview --keep-images --use-checkout")
    assert "your program depends on its service 'notes_worker'" in text
    ada.must("up --keep-images --use-checkout --yes")
    assert any_lab.running() == {"web": "v2"}


@pytest.mark.long
def test_one_of_several_clusters_can_be_chosen(lab):
    ada, _blog = start(lab)
    program = """
from azure_swarm import AccessOptions, Cluster, transformations

transformations.add_tags({})
access = AccessOptions(operator_networks=("203.0.113.0/24",))
for name in ("east", "west"):
    Cluster(name, {"access_options": access, "applications": {"notes": "../compose.yaml"}})
"""
    ada.write("deploy/__main__.py", program)
    ada.release("v1")
    ada.code("v2")

    ada.must("up notes --cluster east --yes")
    assert notes.list_numbers(ada, "dev --cluster east") == ["2 runs", 1]
    assert notes.list_numbers(ada, "dev --cluster west") == ["1 runs"]
    ada.must("up notes --yes")
    assert notes.list_numbers(ada, "dev --cluster west") == ["2 runs", 1]


@pytest.mark.long
def test_a_promoted_stack_keeps_its_images_and_commits(lab):
    ada, blog = start(lab)
    ada.must("pulumi stack init prod")
    ada.set("prod", applications=[NOTES, "blog=../../blog/compose.yaml"])
    ada.release("v1")
    blog.code("draft")
    ada.code("v2")
    ada.must("up notes --yes")
    ada.must("promote --from dev -s prod --yes")
    ada.compose({"web": {**SITE, "environment": {"MODE": "new"}}})
    ada.code("v3")
    ada.commit()

    ada.must("up notes --use-checkout -s prod --yes")

    assert lab.running("prod") == {"web": "v2", "blog_web": "b1"}
    assert notes.list_numbers(ada, "prod") == ["2 runs", 1]
    assert read_commits(ada, "prod") == read_commits(ada)


def test_only_a_listed_application_of_a_deployed_cluster_can_be_chosen(fast_lab):
    ada, blog = start(fast_lab)
    assert "before the cluster's first update" in ada.run("up notes --yes").text
    ada.must("up --yes")
    assert "lists (notes, blog); got 'note'" in ada.run("preview note").text
    assert "cannot be limited to notes" in ada.run("up notes --build --yes").last

    ada.set("dev", workers=1)
    blog.code("typo")
    assert ada.run("up --yes").code != 0
    text = refuse(ada)
    assert "the last update has failed to apply" in text
    follow(ada, text)
    ada.must("up notes --yes")


@pytest.mark.long
def test_a_release_records_the_commit_of_a_sibling_repository(fast_lab):
    ada, blog = start(fast_lab)
    commit = blog.commit()
    blog.code("draft")

    result = ada.must("up --yes")

    own = ada.git("rev-parse", "HEAD")
    assert f"commit {own[:10]}-dirty (blog at {commit[:10]}-dirty)." in result.text
    assert read_commits(ada) == {"notes": (own, False), "blog": (commit, True)}
    assert ada.must("releases --json").json[0]["dirty"]
    assert "does not contain" not in ada.must("preview").text
    blog.git("reset", "--hard", "HEAD~")
    warning = f"application 'blog' does not contain commit {commit[:10]}"
    assert warning in ada.must("preview").text


def test_a_record_without_the_commits_of_applications_opens():
    stored = record.Record()
    stored.add(origins.Origin(commit="abc"), {"notes_web": versions.Version("nginx")})
    data = json.loads(storage.encode(stored, str)["data"])
    del data["settings"], data["checkouts"], data["released_alone"]
    del data["releases"][0]["applications"]

    outputs = {"format": 4, "data": json.dumps(data)}
    opened = storage.decode(format_4.upgrade_record(outputs))

    assert opened == stored
    assert opened.releases[0].get_origin("notes").commit == "abc"


@pytest.mark.long
def test_another_repository_proposes_a_digest(fast_lab, tmp_path):
    section = "docs/applications.md#deploy-an-application-from-another-repository"
    image = "registry.example.org/blog"
    files = {"blog/compose.yaml": f"services:\n  web:\n    image: {image}:1\n"}
    ada = fast_lab.start({"web": WEB}, files)
    ada.set("dev", applications=[NOTES, "blog=../blog/compose.yaml"])
    ada.release("v1")
    tasks = fast_lab.tasks("notes_web")
    digest = fast_lab.registries.find_digest(f"{image}:2")
    # GitHub is not available, so the test merges the pushed branch itself.
    (fast_lab.folder / "bin/gh").symlink_to(shutil.which("true"))
    identity = tmp_path / "gitconfig"
    identity.write_text("[user]\nname = CI\nemail = ci@example.org\n")
    variables = {
        "DIGEST": digest,
        "PLATFORM": ada.folder,
        "GIT_CONFIG_GLOBAL": identity,
    }

    script = ["sh", "-c", manual.read_code(section)]
    subprocess.run(script, cwd=tmp_path, env=os.environ | variables, check=True)
    ada.git("merge", f"blog-{digest.removeprefix('sha256:')}")
    ada.must("up --yes")

    assert (
        ada.must("releases --json").json[0]["images"]["blog_web"] == f"{image}@{digest}"
    )
    assert fast_lab.tasks("notes_web") == tasks
