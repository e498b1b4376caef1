"""The command line: `python -m azure_swarm.compose convert|check|diff`."""

import argparse
import dataclasses
import gc
import io
import json
import os
import pathlib
import re
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from azure_swarm import user_files
from azure_swarm.compose import (
    conversion,
    documents,
    env_files,
    env_sources,
    errors,
    loader,
    local_files,
    model,
    pulumi_files,
    readers,
    scalars,
    secret_texts,
    stand_ins,
    versions,
)
lazy from azure_swarm.compose import differences, refusals

_REFUSED = 1
_DIFFERENT = 1
_DIFF_REFUSED = 2
_DEFAULT_ENGINE = 26


def main(
    arguments: Sequence[str], program: str = "python -m azure_swarm.compose"
) -> int:
    """Run one command and return its exit status."""
    parser = _make_parser(program)
    options = parser.parse_args(arguments)
    if options.as_deployed and (options.env_file or options.profile):
        option = "--env-file" if options.env_file else "--profile"
        parser.error(
            f"argument --as-deployed: conflicts with {option}, "
            "which a deployment does not support."
        )

    # The process ends after one command, so collecting garbage would only take time.
    gc.disable()
    run: Callable[[argparse.Namespace], int] = options.run
    return run(options)


def _make_parser(program: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog=program,
        description=(
            "Show compose files as the objects that docker stack deploy makes of them."
        ),
    )
    # Without `prog`, argparse formats a usage to find it.
    commands = parser.add_subparsers(required=True, metavar="COMMAND", prog=parser.prog)

    convert = _add_command(
        commands,
        "convert",
        _convert,
        "print the Engine API specs as JSON; exit with 1 if a file is invalid",
    )
    convert.add_argument(
        "--stack",
        required=True,
        type=_read_stack,
        help="name of the stack",
    )

    check = _add_command(
        commands,
        "check",
        _check,
        "print errors, or else warnings and harmless notes; exit with 1 if a file is invalid",
    )

    diff = _add_command(
        commands,
        "diff",
        _diff,
        "print the differences in meaning between two files; exit with 1 if there are any, "
        "or 2 if a file is invalid",
    )
    diff.add_argument("old", type=pathlib.Path, metavar="A")
    diff.add_argument("new", type=pathlib.Path, metavar="B")

    for command in (convert, check):
        command.add_argument(
            "files",
            nargs="+",
            type=pathlib.Path,
            metavar="FILE",
            help="later files override earlier ones",
        )
    for command in (check, diff):
        command.add_argument(
            "--stack",
            default="stack",
            type=_read_stack,
            help="name of the stack",
        )
        command.add_argument("--json", action="store_true", help="print JSON")
    return parser


def _add_command(
    commands: Any,
    name: str,
    run: Callable[[argparse.Namespace], int],
    text: str,
) -> Any:
    """Add a command with the options that all commands have."""
    sentence = f"{text[0].upper()}{text[1:]}."
    command = commands.add_parser(name, help=text, description=sentence)
    command.set_defaults(run=run)

    command.add_argument(
        "--dialect",
        choices=[dialect.value for dialect in model.Dialect],
        help="the compose dialect; detected from the files by default",
    )
    command.add_argument(
        "--env-file",
        action="append",
        default=[],
        type=pathlib.Path,
        help="more variables",
    )
    command.add_argument(
        "--profile",
        action="append",
        default=[],
        help="a profile to activate, in place of those in COMPOSE_PROFILES",
    )
    command.add_argument(
        "--as-deployed",
        action="store_true",
        help="ignore the shell's environment variables, as a deployment does",
    )
    command.add_argument(
        "--variables",
        type=pathlib.Path,
        metavar="SETTINGS",
        help="take variables, secrets and envFiles from a file such as Pulumi.prod.yaml",
    )
    command.add_argument(
        "--engine",
        type=_read_engine,
        default=_DEFAULT_ENGINE,
        metavar="VERSION",
        help=(
            "the hosts' Docker Engine, such as 28.5.1 (dockerVersion); "
            "by default 26.1, which Debian 13 has"
        ),
    )
    command.add_argument(
        "--strict",
        action="store_true",
        help="treat warnings and notes as errors",
    )
    command.add_argument(
        "--allow-outside",
        action="store_true",
        help="let paths leave the project's directory",
    )
    return command


def _read_stack(text: str) -> str:
    if not re.fullmatch(model.STACK_NAME, text):
        expected = "at most 31 lowercase letters, digits and -, starting with a letter"
        raise argparse.ArgumentTypeError(f"must be {expected}; got {text!r}.")
    return text


def _read_engine(text: str) -> int:
    major = text.split(".")[0]
    if not (major.isascii() and major.isdigit()):
        raise argparse.ArgumentTypeError(
            f"must be a version of Docker Engine such as 28.5.1; got {text!r}."
        )
    return int(major)


def _load(
    options: argparse.Namespace,
    paths: list[pathlib.Path],
) -> conversion.StackSpec:
    """Load and convert files as the options say."""
    files = loader.read_files(paths)
    dialect = _get_dialect(options)
    if dialect is None:
        dialect, reading = loader.choose_dialect(files)
        if reading and options.run is not _diff:
            print(reading, file=sys.stderr)
    loading, notices = _make_options(options)

    def convert(invented: Mapping[str, str]) -> conversion.StackSpec:
        environment = {**invented, **loading.environment}
        completed = dataclasses.replace(loading, environment=environment)
        project = loader.load_documents(files, options.stack, completed, dialect)
        return _convert_project(options, project, notices)

    if not loading.stored.is_encrypted:
        return convert({})
    print(stand_ins.WARNING, file=sys.stderr)
    return stand_ins.supply(convert)


def _convert_project(
    options: argparse.Namespace,
    project: model.Project,
    notices: list[model.Notice],
) -> conversion.StackSpec:
    """Check a loaded project against the options, and convert it."""
    if options.variables:
        env_files.override(project, _read_variables(options.variables))
    for notice in notices:
        project.add(notice)

    profiles = sorted(project.profiles)
    for profile in options.profile:
        if profile == "*" or profile in profiles:
            continue
        expected = "not be set, since no service has one"
        if profiles:
            expected = f"be one of {', '.join(profiles)}, *"
        sentence = f"--profile must {expected}; got {profile!r}."
        raise errors.FileError(project.named_files[0].file, sentence)

    versions.refuse_ipv6(project, options.engine)
    local_files.attach(project)
    return conversion.convert(project)


def _make_options(
    options: argparse.Namespace,
) -> tuple[model.Options, list[model.Notice]]:
    """Return the options for loading, and the warnings about `--env-file`."""
    given = {} if options.as_deployed else dict(os.environ)
    secrets = {}
    stored = env_sources.StoredFiles()
    if options.variables:
        given |= _read_variables(options.variables)
        secrets = _read_setting(options.variables, "secrets")
        paths = _read_setting(options.variables, env_sources.SETTING)
        samples = dict.fromkeys(paths, env_sources.encode(env_sources.ENCRYPTED))
        stored = env_sources.StoredFiles(samples, options.variables.parent)

    variables: dict[str, str] = {}
    notices = []
    for file in options.env_file:
        notices += env_files.read_dotenv(file, variables, given)
    loading = model.Options(
        environment=variables | given,
        strict=options.strict,
        allow_outside=options.allow_outside,
        profiles=frozenset(options.profile),
        secrets=secrets,
        stored=stored,
    )
    return loading, notices


def _read_variables(file: pathlib.Path) -> dict[str, str]:
    """Return the variables of a stack's file, together with those of its project."""
    own = _read_setting(file, "variables")
    project = user_files.find_project(file.absolute().parent)
    shared = pulumi_files.read_shared_variables(project)
    texts = {name: scalars.format_scalar(value) for name, value in shared.items()}
    return dict(pulumi_files.merge_variables(texts, own))


def _read_setting(file: pathlib.Path, setting: str) -> dict[str, str]:
    """Return a map in the file of a Pulumi stack, with placeholders for encrypted values."""
    settings = documents.read_file(file)[0]
    config = settings.value.get("config")
    if not isinstance(config, dict):
        sentence = "--variables must name a stack's settings, with the section config."
        raise errors.FileError(file, sentence)

    # The project's name may stand before a key.
    key = next((key for key in config if key.rpartition(":")[2] == setting), "")
    entries = config.get(key) or {}
    if isinstance(entries, dict):
        for name, value in entries.items():
            if isinstance(value, dict) and "secure" in value:
                entries[name] = secret_texts.make_placeholder(name)
    try:
        with errors.under("config", key):
            variables = readers.Named(readers.scalar)(entries)
    except errors.Refusal as refusal:
        line = settings.line_of(refusal.path)
        raise errors.KeyRefused(file, refusal.text, line, refusal.path) from refusal
    return {name: value for name, value in variables.items() if value is not None}


def _get_dialect(options: argparse.Namespace) -> model.Dialect | None:
    return model.Dialect(options.dialect) if options.dialect else None


def _find_refusals(
    options: argparse.Namespace,
    paths: list[pathlib.Path],
    error: errors.ComposeError,
) -> list[errors.ComposeError]:
    """List all refusals in the files, beginning with `error`, which `convert` reports."""
    try:
        loading, _ = _make_options(options)
    except errors.ComposeError:
        return [error]
    if loading.stored.is_encrypted:
        # The search would report each encrypted variable as missing.
        return [error]
    dialect = _get_dialect(options)
    listed = refusals.find_refusals(paths, options.stack, loading, dialect)
    if not listed:
        return [error]
    return sorted(listed, key=lambda refusal: str(refusal) != str(error))


def _convert(options: argparse.Namespace) -> int:
    try:
        spec = _load(options, options.files)
    except errors.ComposeError as error:
        print(error, file=sys.stderr)
        return _REFUSED
    for line in _format_notices([*spec.warnings, *spec.list_too_new(options.engine)]):
        print(line, file=sys.stderr)

    for secret in spec.secrets.values():
        del secret["Data"]
    sections = {
        "services": spec.services,
        "networks": spec.networks,
        "configs": spec.configs,
        "secrets": spec.secrets,
        "volumes": spec.volumes,
    }

    # One object per line is ten times as fast as indented JSON, and still easy to read and compare.
    printed = []
    for section, entries in sections.items():
        lines = ",\n".join(
            f"  {json.dumps(name)}: {json.dumps(entry)}"
            for name, entry in entries.items()
        )
        body = f"{{\n{lines}\n}}" if lines else "{}"
        printed.append(f'"{section}": {body}')
    print("{\n" + ",\n".join(printed) + "\n}")
    return 0


def _check(options: argparse.Namespace) -> int:
    refused: list[errors.ComposeError] = []
    warnings: list[model.Notice] = []
    try:
        spec = _load(options, options.files)
        warnings = [*spec.warnings, *spec.list_too_new(options.engine)]
    except errors.ComposeError as error:
        refused = _find_refusals(options, options.files, error)

    if options.json:
        _print_json({"refused": refused, "warnings": warnings})
    else:
        for line in refused or _format_notices(warnings):
            print(line)
    return _REFUSED if refused else 0


def _format_notices(notices: list[model.Notice]) -> list[str]:
    """Return a line for each warning, and then a marked line for each harmless notice."""
    warnings = [str(notice) for notice in notices if not notice.is_harmless]
    return warnings + [f"note: {notice}" for notice in notices if notice.is_harmless]


def _diff(options: argparse.Namespace) -> int:
    refused: list[errors.ComposeError] = []
    specs = []
    for file in (options.old, options.new):
        try:
            specs.append(_load(options, [file]))
        except errors.ComposeError as error:
            refused.extend(_find_refusals(options, [file], error))
    if refused:
        if options.json:
            _print_json({"refused": refused})
        else:
            print(*refused, sep="\n", file=sys.stderr)
        return _DIFF_REFUSED

    changes = differences.compare(*specs)
    if options.json:
        _print_json([difference.masked() for difference in changes])
    else:
        for difference in changes:
            print(difference)
    return _DIFFERENT if changes else 0


def _print_json(value: object) -> None:
    print(json.dumps(value, indent=2, default=_describe))


def _describe(item: Any) -> dict[str, Any]:
    """Return the fields of a refusal, a notice or a difference."""
    if not isinstance(item, errors.ComposeError):
        fields = dataclasses.asdict(item)
        fields.pop("is_preview_only", None)
        fields.pop("unset_variable", None)
        return fields
    return {
        "file": item.file,
        "line": item.line or None,
        "key": item.key or None,
        "reason": item.text,
    }


if __name__ == "__main__":
    # End quietly if nobody reads the rest, as in `convert … | head`.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    # Messages quote the files, also on a terminal that knows only ASCII.
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
    status = main(sys.argv[1:])
    sys.stdout.flush()
    # Python would first free each object, which takes long for a large file.
    os._exit(status)
