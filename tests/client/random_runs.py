"""Runs random files through the real client and through this package, and lists the differences."""

import concurrent.futures
import json
import os
import pathlib
import tempfile
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.compose import documents, model, sections
from tests.client import random_files
from tests.unit.compose import normal_form, real_deploy

ENVIRONMENT = {"HOME": "/home/somebody", "SET": "value", "YES": "yes", "THREE": "3"}
# Fields that our model keeps only for warnings.
_WARNING_FIELDS = ("host_ip", "ignored", "place")
_THREADS = (os.cpu_count() or 1) + 1
# We refuse two kinds of values that the client sends: those that Go cannot format, and
# numbers that Pulumi cannot carry.
_MISPRINTED = "%!"
_TOO_LARGE = "number of at most 53 bits"

Compare = Callable[[real_deploy.EmptySwarm, pathlib.Path, int], Iterator[str]]


def run(compare: Compare, seeds: Sequence[int]) -> list[str]:
    """Compare the files of each seed, on several threads. Return a sentence for each difference."""
    with concurrent.futures.ThreadPoolExecutor(_THREADS) as pool:
        shares = pool.map(
            lambda first: _run_share(compare, seeds[first::_THREADS]), range(_THREADS)
        )
        return [sentence for share in shares for sentence in share]


def _run_share(compare: Compare, seeds: Sequence[int]) -> list[str]:
    with real_deploy.EmptySwarm() as swarm, tempfile.TemporaryDirectory() as directory:
        return [
            f"seed {seed}: {sentence}"
            for seed in seeds
            for sentence in compare(swarm, pathlib.Path(directory), seed)
        ]


def compare_valid(
    swarm: real_deploy.EmptySwarm, directory: pathlib.Path, seed: int
) -> Iterator[str]:
    """Compare valid files, as loaded and as sent to the engine.

    Every second seed merges two files.
    """
    generator = random_files.Generator(seed)
    base = generator.file()
    files = _write(directory, [base, generator.over(base)][: 1 + seed % 2])
    project, refused = _load(files)
    yield from _compare_sent(swarm, files, project, refused)
    if project is not None:
        yield from _compare_loaded(files, project)


def compare_damaged(
    swarm: real_deploy.EmptySwarm, directory: pathlib.Path, seed: int
) -> Iterator[str]:
    """Compare a damaged file: if Docker accepts it, we do, and send the same."""
    files = _write(directory, [random_files.Generator(seed).damaged()])
    yield from _compare_sent(swarm, files, *_load(files))


def _write(directory: pathlib.Path, values: list[dict[str, Any]]) -> list[pathlib.Path]:
    (directory / "data.txt").write_text("data")
    files = [directory / f"{index}.yaml" for index in range(len(values))]
    for file, value in zip(files, values, strict=True):
        file.write_text(json.dumps(value, ensure_ascii=False))
    return files


def _load(files: list[pathlib.Path]) -> tuple[compose.Project | None, str]:
    try:
        return compose.load(
            files, "st", environment=ENVIRONMENT, dialect=compose.Dialect.STACK
        ), ""
    except compose.ComposeError as error:
        return None, str(error)


def _compare_sent(
    swarm: real_deploy.EmptySwarm,
    files: list[pathlib.Path],
    project: compose.Project | None,
    refused: str,
) -> Iterator[str]:
    deployed = swarm.deploy(files, "st", ENVIRONMENT)
    ours: dict[str, Any] = {}
    if project is not None:
        try:
            ours = normal_form.of_spec(compose.convert(project))
        except compose.ComposeError as error:
            refused = str(error)
    # One reader has the forms of both dialects, so we accept files that only Docker Compose does.
    if refused and not deployed.status:
        is_misprinted = _MISPRINTED in json.dumps(deployed.services)
        if not is_misprinted and _TOO_LARGE not in refused:
            yield f"refused only by us: {refused}"
    elif not deployed.status:
        yield from _find_differences("sent", normal_form.of_deployed(deployed), ours)


def _compare_loaded(
    files: list[pathlib.Path], project: compose.Project
) -> Iterator[str]:
    """Compare the loaded project with what `docker stack config` prints."""
    status, printed = real_deploy.print_config(files, ENVIRONMENT)
    if status:
        yield f"refused only by docker stack config: {printed.decode()}"
        return
    config = files[0].with_name("config.yaml")
    config.write_bytes(printed)
    [document] = documents.read_file(config)
    source = sections.SourceFile(
        document, _deduplicate(document.value), files[0].parent, files[0].parent, {}
    )
    read = sections.read(source, compose.Dialect.STACK, project.options)
    for service in read["services"].values():
        # Loading turns it into `Project.dependencies`.
        service.pop("depends_on", None)
    for section in model.SECTIONS:
        yield from _find_differences(
            section,
            _drop_empty(read.get(section, {})),
            _drop_empty(_deduplicate(getattr(project, section))),
        )


def _deduplicate(value: Any) -> Any:
    """Remove duplicates from lists. Merged lists may have them, but a file may not."""
    if isinstance(value, dict):
        return {
            key: _deduplicate(item)
            for key, item in value.items()
            if key not in _WARNING_FIELDS
        }
    if isinstance(value, list):
        items = [_deduplicate(item) for item in value]
        return [item for index, item in enumerate(items) if item not in items[:index]]
    return value


def _drop_empty(value: Any) -> Any:
    """Leave out what is empty, zero or false, which the client does not print."""
    if isinstance(value, dict):
        return {
            key: kept
            for key, item in value.items()
            if (kept := _drop_empty(item)) or _is_printed(key, item)
        }
    return [_drop_empty(item) for item in value] if isinstance(value, list) else value


def _is_printed(key: str, item: Any) -> bool:
    """True if the client prints an empty value: it does in mappings with free keys,
    such as labels.
    """
    return isinstance(item, str) and key != "hostname"


def _find_differences(path: str, docker: Any, ours: Any) -> Iterator[str]:
    if isinstance(docker, dict) and isinstance(ours, dict):
        for key in sorted({**docker, **ours}):
            yield from _find_differences(
                f"{path}.{key}", docker.get(key), ours.get(key)
            )
    elif docker != ours:
        yield f"{path}: docker has {docker!r}, we have {ours!r}"
