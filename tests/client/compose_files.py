"""Lists compose files to load with compose-go and with this package: those of its own
tests, and those of ours.
"""

import dataclasses
import pathlib
import re
import shutil
from collections.abc import Iterator, Mapping, Sequence

from azure_swarm import compose
from tests import judges
from tests.client import random_env_files, random_spec_files
from tests.unit.compose import case_files

HOME = "/home/somebody"
# compose-go's tests have many files as strings in Go, which end at the next backtick.
_STRING = re.compile(r"`([^`]*)`")
_PROJECT_VARIABLES = (
    'environment: {A: "${A-unset}", B: "${B-unset}", C1: "${C1-unset}", D: '
    '"${D-unset}"}'
)
_FILE = re.compile(r"^\s*(services|include):", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Case:
    """Files to load together, later ones merged over earlier ones."""

    name: str
    files: Sequence[pathlib.Path]
    environment: Mapping[str, str] = dataclasses.field(
        default_factory=lambda: {"HOME": HOME}
    )
    profiles: Sequence[str] = ()


def list_ours() -> Iterator[Case]:
    """List the cases of this package's own tests."""
    for dialect in compose.Dialect:
        for case in case_files.read_cases(dialect):
            yield Case(
                case.name, case.files, {"HOME": HOME, **case.environment}, case.profiles
            )


def list_theirs(folder: pathlib.Path) -> Iterator[Case]:
    """List the files of compose-go's tests, from a copy in a folder.

    Strings in its tests become files beside them. Those are also merged with the next
    one, and with the next two, since many tests have a file, the one over it, and the
    result.
    """
    module = folder / "compose-go"
    shutil.copytree(judges.find_program("compose").parents[1] / "module", module)
    for file in sorted(module.glob("*/**/*.y*ml")):
        yield Case(str(file.relative_to(folder)), [file])
    for test in sorted(module.rglob("*_test.go")):
        files = list(_write_strings(test))
        for count in (1, 2, 3):
            for index in range(len(files) - count + 1):
                merged = files[index : index + count]
                yield Case(
                    "+".join(str(file.relative_to(folder)) for file in merged), merged
                )


def _write_strings(test: pathlib.Path) -> Iterator[pathlib.Path]:
    for number, text in enumerate(_STRING.findall(test.read_text())):
        if _FILE.search(text):
            file = test.with_name(f"{test.stem}-{number}.yaml")
            file.write_text(text)
            yield file


def list_random(folder: pathlib.Path, seeds: Sequence[int]) -> Iterator[Case]:
    """List random files: one, two or three for a seed."""
    random_spec_files.write_others(folder)
    for seed in seeds:
        texts = random_spec_files.Generator(seed).make_texts(1 + seed % 3)
        files = [folder / f"{seed}-{index}.yaml" for index in range(len(texts))]
        for file, text in zip(files, texts, strict=True):
            file.write_text(text)
        tagged = " with tags" if any("!" in text for text in texts) else ""
        environment = {"HOME": HOME, **random_spec_files.ENVIRONMENT}
        yield Case(
            f"seed {seed}{tagged}", files, environment, ["p"] if seed % 2 else []
        )


def list_env_files(folder: pathlib.Path, seeds: Sequence[int]) -> Iterator[Case]:
    """List random environment files: those of a service, and those that give a project
    its variables.
    """
    for seed in seeds:
        name, service = (
            (".env", _PROJECT_VARIABLES)
            if seed % 2
            else ("service.env", "env_file: service.env")
        )
        place = folder / f"env-{seed}"
        place.mkdir()
        (place / name).write_bytes(random_env_files.make_env_file(seed).encode())
        (place / "compose.yaml").write_text(f"services: {{a: {{image: a, {service}}}}}")
        yield Case(f"{name} {seed}", [place / "compose.yaml"], {"SET": "value"})
