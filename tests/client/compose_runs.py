"""Loads files with compose-go, as `docker compose` does, and with this package, and
lists the differences.

What compose-go loads, it prints as a compose file. That must convert to the same specs
as the files themselves.
"""

import dataclasses
import json
import pathlib
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.compose import differences
from tests import judges
from tests.client import compose_files
from tests.unit.compose import case_files

# Where the engine puts a secret whose target is only a name.
_SECRETS = "/run/secrets/"


@dataclasses.dataclass(frozen=True)
class Result:
    """What became of a case: whether both loaders accept it, and a line for each difference."""

    accepted: bool
    differences: list[str]


@dataclasses.dataclass(frozen=True)
class _Refusal:
    """Why we refuse files. `readable` files are refused because a swarm cannot run them."""

    text: str
    readable: bool


def ask(requests: Iterable[Mapping[str, Any]]) -> Iterator[dict[str, Any]]:
    """Yield the answer of compose-go to each request. `compose_go/main.go` describes both."""
    with tempfile.TemporaryFile("w+") as lines:
        lines.writelines(json.dumps(request) + "\n" for request in requests)
        lines.seek(0)
        program = judges.find_program("compose")
        environment = {"HOME": compose_files.HOME}
        with subprocess.Popen(
            [program], stdin=lines, stdout=subprocess.PIPE, env=environment
        ) as running:
            yield from map(json.loads, running.stdout or ())
    assert running.returncode == 0


def compare(
    cases: Sequence[compose_files.Case], folder: pathlib.Path
) -> Iterator[Result]:
    """Compare the cases, whose files are in a folder. The differences do not have its path."""
    printed = folder / "printed" / "compose.json"
    printed.parent.mkdir(exist_ok=True)
    requests = []
    for case in cases:
        requests.append(
            {
                "name": case_files.STACK,
                "files": [str(file) for file in case.files],
                "environment": case.environment,
                "profiles": case.profiles,
            }
        )
    for case, answer in zip(cases, ask(requests), strict=True):
        ours = _convert(case.files, case.environment, case.profiles)
        if "error" in answer:
            found = (
                []
                if isinstance(ours, _Refusal)
                else [f"only Compose refuses: {answer['error']}"]
            )
        else:
            printed.write_text(json.dumps(answer["project"], ensure_ascii=False))
            found = list(
                _find_differences(
                    ours, _convert([printed], answer["environment"], ("*",))
                )
            )
        accepted = "error" not in answer and not isinstance(ours, _Refusal)
        yield Result(
            accepted,
            [f"{case.name}: {_shorten(difference, folder)}" for difference in found],
        )


def _shorten(difference: str, folder: pathlib.Path) -> str:
    """Return a difference as one line, without the folders of the files."""
    return " ".join(
        difference.replace(f"{folder}/", "").replace(f"{case_files.ROOT}/", "").split()
    )


def _find_differences(
    ours: compose.StackSpec | _Refusal, theirs: compose.StackSpec | _Refusal
) -> Iterator[str]:
    if isinstance(ours, _Refusal):
        if not (isinstance(theirs, _Refusal) and ours.readable and theirs.readable):
            yield f"only we refuse: {ours.text}"
        return
    if isinstance(theirs, _Refusal):
        yield f"we refuse what Compose prints: {theirs.text}"
        return
    yield from map(str, differences.compare(ours, theirs))
    for kind in ("builds", "built_by", "depends_on"):
        before = getattr(ours, kind)
        after = getattr(theirs, kind)
        for name in sorted(before.keys() | after.keys()):
            if before.get(name) != after.get(name):
                yield f"{kind}.{name}: {before.get(name)} -> {after.get(name)}"


def _convert(
    files: Sequence[pathlib.Path],
    environment: Mapping[str, str],
    profiles: Sequence[str],
) -> compose.StackSpec | _Refusal:
    project = None
    try:
        project = compose.load(
            files,
            case_files.STACK,
            environment=environment,
            dialect=compose.Dialect.SPEC,
            allow_outside=True,
            profiles=profiles,
        )
        spec = compose.convert(project)
    except compose.ComposeError as error:
        return _Refusal(str(error), readable=project is not None)
    for service in spec.services.values():
        for secret in service["TaskTemplate"]["ContainerSpec"].get("Secrets", ()):
            secret["File"]["Name"] = secret["File"]["Name"].removeprefix(_SECRETS)
    return spec
