"""Deploys compose files against mocks, with the program of this checkout or of a release.

`record` runs this module in a checkout of the release, so it uses only what all of them have.
"""

import collections
import hashlib
import json
import lzma
import pathlib
import re
import sys
import tempfile
from unittest import mock

import pulumi
import yaml

from azure_swarm import ssh, testing
from azure_swarm.components.registry import existing_registry
from azure_swarm.components.swarm import compose_stack, swarm_cluster

FILE = "compose.xz"
OWN = yaml.safe_load(pathlib.Path(__file__).with_suffix(".yaml").read_text())
_UNIT_CASES = pathlib.Path(__file__).parents[1] / "unit/compose/cases"
_KINDS = ("Service", "Network", "Config", "Secret")


def list_own_files():
    """Return the texts of the files in compose_cases.yaml by path."""
    files = {}
    for case, texts in OWN["cases"].items():
        files |= {f"own/{case}/{name}": text for name, text in texts.items()}
    return files


def read_unit_files():
    """Return the texts of the files in tests/unit/compose/cases by path."""
    files = {}
    for file in sorted(_UNIT_CASES.glob("*/**/*")):
        if file.is_file():
            text = file.read_bytes().decode(errors="surrogateescape")
            # The program knows the dialect only by the version.
            has_dialect = re.search(
                r"^(# dialect: spec|version|---|\.\.\.)", text, re.M
            )
            if re.search(r"^services:", text, re.M) and not has_dialect:
                text += '\nversion: "3.13"\n'
            files[str(file.relative_to(_UNIT_CASES))] = text
    return files


def list_cases(files):
    """List the paths of the files that are deployed."""
    pattern = r"own/[^/]+/compose\.yaml|(?!files/)[^/]+/[^/.]+\.yaml"
    return [path for path in files if re.fullmatch(pattern, path)]


def deploy(files, cases, **options):
    """Return for each case why it is `refused`, or its `resources` and `warnings`.

    `read_compose_files` gets the `options`.
    """
    names = {
        case: f"s{hashlib.sha256(case.encode()).hexdigest()[:6]}" for case in cases
    }
    refusals = collections.defaultdict(str)
    warnings = collections.defaultdict(list)

    def warn(text, resource):
        warnings[resource.pulumi_resource_name].append(text.replace(f"{folder}/", ""))

    def program():
        access = ssh.SshAccess(user="me", ca_public_key="a", operator_private_key="b")
        host = swarm_cluster.ExistingHost(
            host_name="a", private_ip="10.0.0.4", access=access
        )
        account = {"server": "registry.example.org", "account": "me:word"}
        args = {
            "cluster": swarm_cluster.SwarmCluster("swarm", {"managers": [host]}),
            "registry": existing_registry.ExistingRegistry("registry", account),
        }
        for case, name in names.items():
            try:
                model = _read(name, pathlib.Path(folder, case), files[case], options)
                compose_stack.ComposeStack(name, {**args, "model": model})
            except pulumi.RunError as error:
                refusals[name] = str(error).replace(f"{folder}/", "")

    with tempfile.TemporaryDirectory() as folder, mock.patch("pulumi.warn", warn):
        _write(pathlib.Path(folder), files)
        deployed = testing.deploy(program)

    resources = collections.defaultdict(list)
    for kind in _KINDS:
        for resource in deployed.all(f"swarm:index:{kind}"):
            state = testing.unwrap(resource.outputs)
            resources[resource.parent].append([resource.token, state])
    return {
        case: {
            "refused": refusals[name],
            "resources": resources[name],
            "warnings": warnings[name],
        }
        for case, name in names.items()
    }


def _write(folder, files):
    for path, text in files.items():
        file = folder / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(text.encode(errors="surrogateescape"))
        file.chmod(0o664 if file.stem == "umask-002" else 0o644)


def _read(name, file, text, options):
    """Read a file as its comments say; see tests/unit/compose/case_files.py."""

    def list_words(directive):
        return " ".join(re.findall(rf"^# {directive}: (.*)", text, re.M)).split()

    paths = [str(file), *(str(file.parent / other) for other in list_words("with"))]
    variables = dict(word.split("=", 1) for word in list_words("environment"))
    engine = int("".join(list_words("hosts")) or 26)
    read = compose_stack.read_compose_files(
        name,
        paths,
        {"HOME": "/home/somebody", **variables},
        allow_outside=True,
        engine=engine,
        **options,
    )
    return read.model


def read_record(folder):
    """Return the `files` of a release, and by case the resources that it has `deployed`."""
    return json.loads(lzma.decompress((folder / FILE).read_bytes()))


def write_record(folder):
    """Record the cases that this checkout accepts."""
    files = read_unit_files() | list_own_files()
    results = deploy(files, list_cases(files))
    deployed = {
        case: result["resources"]
        for case, result in results.items()
        if not result["refused"]
    }
    text = json.dumps({"files": files, "deployed": deployed}, indent=1, sort_keys=True)
    (folder / FILE).write_bytes(lzma.compress(text.encode(), preset=9))


if __name__ == "__main__":
    write_record(pathlib.Path(sys.argv[1]))
