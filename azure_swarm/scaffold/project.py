"""Writes the Pulumi project. Whatever can be refused is refused before the first write."""

import contextlib
import dataclasses
import importlib.metadata
import json
import os
import pathlib
import shlex
import string
import tempfile
from collections.abc import Iterator, Mapping
from typing import Any

import yaml

from azure_swarm import compose, operate
from azure_swarm.components import inputs
from azure_swarm.components.swarm import port_lists
from azure_swarm.compose import sections
from azure_swarm.engine_api import homes
from azure_swarm.operate import projects, settings_files
from azure_swarm.scaffold import choices, ignores, pins, review, shapes, trial, workflow

_TEMPLATES = pathlib.Path(__file__).with_name("templates")
_STACKS = ("dev", "test", "prod")
_PROGRAM = ("__main__.py", "pytest.ini", "requirements.txt", "test_stacks.py")
# By Pulumi.yaml, the next run knows the folder as ours. So it comes first.
_FILES = (projects.FILE, *(f"Pulumi.{stack}.yaml" for stack in _STACKS), *_PROGRAM)
_UNFINISHED = ".unfinished"
_LOCAL = (
    ".venv",
    ".dockerfiles",
    ".sandbox",
    ".pulumi",
    ".pytest_cache",
    "__pycache__",
)
_PACKAGES = ("pulumi", "pulumi-azure-native", "pulumi-docker")
_OUTSIDE = """\
  composeAllowOutside:
    description: Whether paths in the compose file may lead out of its folder.
    default: true
"""


@dataclasses.dataclass
class Report:
    """What was done and found. Paths are relative to the working folder."""

    name: str
    location: str
    created: list[str] = dataclasses.field(default_factory=list)
    kept: list[str] = dataclasses.field(default_factory=list)
    appended: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    public_ports: list[int | str] = dataclasses.field(default_factory=list)
    closed_ports: list[str] = dataclasses.field(default_factory=list)
    stacks: dict[str, dict[str, Any]] = dataclasses.field(default_factory=dict)
    backed_up: list[str] = dataclasses.field(default_factory=list)
    warnings: list[str] = dataclasses.field(default_factory=list)
    missing: list[str] = dataclasses.field(default_factory=list)
    ci_commands: list[str] = dataclasses.field(default_factory=list)


@contextlib.contextmanager
def _raise_tool_errors() -> Iterator[None]:
    try:
        yield
    except (compose.ComposeError, inputs.ComponentError) as error:
        raise operate.ToolError(str(error)) from error
    except OSError as error:
        raise operate.ToolError(f"{error.filename}: {error.strerror}.") from error


@_raise_tool_errors()
def create(
    folder: pathlib.Path,
    file: str = "",
    name: str = "",
    location: str = "",
    pin: str = "",
    ci: str = "",
) -> Report:
    """Write what the project lacks. `folder` is the working one. Raise a `ToolError`."""
    folder = folder.resolve()
    source = folder / file
    root = folder
    if not file and not (folder / projects.FOLDER / projects.FILE).exists():
        source = choices.find_compose_file(folder)
        root = source.parent
    target = root / projects.FOLDER

    planned = workflow.plan(ci, target) if ci else None

    if is_kept := _has_project(target):
        settings = trial.read_settings(target, "dev")
        report = Report(projects.Project(target).name, settings.get("location", ""))
        if file or name or location:
            report.warnings.append(
                f"Name, region and compose file are those of {projects.FILE}, which is kept."
            )
    else:
        report = Report(
            choices.choose_name(name, source, root), choices.choose_region(location)
        )
        entry = f"{report.name}={os.path.relpath(source, target)}"
        settings = {"applications": [entry], "location": report.location}
        if report.location == choices.CLOSED_REGION:
            report.warnings.append(
                "West Europe accepts only tenants that have resources there already. "
                f"If yours has none, change location in {projects.FILE}."
            )

    application = _read_application(target, settings)
    values = _choose_settings(application, settings, report)
    values["pin"] = ""
    if not (target / "requirements.txt").exists():
        values["pin"], warnings = pins.make_requirement(pin, folder)
        report.warnings += warnings
    if not is_kept:
        elsewhere = {**settings, "applications": [f"{report.name}={source}"]}
        # The program may write .dockerfiles into its folder.
        with tempfile.TemporaryDirectory() as scratch:
            review.preview(pathlib.Path(scratch), report.name, "dev", elsewhere)

    for ignore_file, lines in _plan_ignores(
        application.project, target, report
    ).items():
        if lines:
            ignore_file.parent.mkdir(exist_ok=True)
            ignores.append(ignore_file, lines)
            report.appended[os.path.relpath(ignore_file, folder)] = lines
    for path in (target / file_name for file_name in _FILES):
        template = (_TEMPLATES / f"{path.name}.template").read_text(encoding="utf-8")
        _write(path, string.Template(template).substitute(values), folder, report)
    if planned:
        _write(*planned, folder, report)
        report.ci_commands = workflow.list_commands(report.name, report.location)
    report.warnings += review.list_local_files(application.project, folder)

    _review(target, application, report)
    written = settings["applications"][0].partition("=")[2]
    shown = os.path.relpath(target / written, folder)
    report.warnings = [
        text.replace(written, shown) for text in dict.fromkeys(report.warnings)
    ]
    return report


def _write(path: pathlib.Path, text: str, folder: pathlib.Path, report: Report) -> None:
    """Write a file unless it exists, and report it as seen from `folder`."""
    shown = os.path.relpath(path, folder)
    if os.path.lexists(path):
        report.kept.append(shown)
        return
    # A file is there as a whole or not at all, so an interrupted run can be repeated.
    path.parent.mkdir(parents=True, exist_ok=True)
    unfinished = path.with_name(_UNFINISHED)
    unfinished.write_text(f"{text.rstrip()}\n", encoding="utf-8")
    unfinished.rename(path)
    report.created.append(shown)


def _has_project(target: pathlib.Path) -> bool:
    """True if a folder has a project with our program. Refuse what is in the way of one."""
    others = [
        target.parent / projects.FILE,
        target.parent / "Pulumi.yml",
        target / "Pulumi.yml",
    ]
    if (target / projects.FILE).exists() and settings_files.runs_our_program(target):
        return True
    for path in (*others, *(target / name for name in _FILES)):
        if os.path.lexists(path):
            raise operate.ToolError(
                f"{path} belongs to another program, and {projects.FOLDER}/ would clash "
                "with it; move it, or run init in another folder and name the compose file."
            )
    if target.exists() and not target.is_dir():
        raise operate.ToolError(f"{target} must be a folder; rename the file.")
    return False


def _read_application(
    target: pathlib.Path, settings: dict[str, Any]
) -> trial.Application:
    """Read the first application. If its paths leave its folder, add the setting for that."""
    entries = settings.get("applications")
    if not entries or not isinstance(entries, list):
        raise operate.ToolError(
            f"{target / projects.FILE}: applications must be a list such as "
            f'["app=../compose.yaml"]; got {entries!r}.'
        )
    name, _, path = str(entries[0]).partition("=")
    file = pathlib.Path(os.path.normpath(target / path))
    try:
        return trial.read(name, file, settings)
    except compose.ComposeError as error:
        if sections.UNLESS_ALLOWED not in error.text:
            raise
    settings["composeAllowOutside"] = True
    return trial.read(name, file, settings)


def _choose_settings(
    application: trial.Application,
    settings: dict[str, Any],
    report: Report,
) -> dict[str, str]:
    """Return the values for the templates, and add those of dev to `settings`."""
    model = application.model
    public = []
    for port in model.published:
        spec = model.services[port.service]
        if reason := shapes.explain_closed(port, spec, application.variables):
            title = f"{port.published}/{port.protocol} of {port.service}"
            report.closed_ports.append(f"{title}, since {reason}")
        else:
            public.append(port.key)
    ports = port_lists.format_list(public)
    report.public_ports = settings.get("publicPorts", json.loads(ports))
    if report.public_ports != json.loads(ports):
        # The team has decided otherwise since the first run.
        report.closed_ports.clear()

    dev = shapes.choose_hosts(report.name, model, 1, shapes.CHEAPEST)
    test = shapes.choose_hosts(report.name, model, 1, shapes.STEADY)
    prod = shapes.choose_hosts(report.name, model, 3, shapes.STEADY)
    if choices.read_regions().get(report.location):
        prod["zones"] = ["1", "2", "3"]
    else:
        prod["availabilitySets"] = True
    settings |= {"publicPorts": report.public_ports, **dev}

    return {
        "name": report.name,
        "location": report.location,
        "applications": json.dumps(settings["applications"], ensure_ascii=False),
        "ports": ports,
        "outside": _OUTSIDE if settings.get("composeAllowOutside") else "",
        "dev": _format(report.name, dev),
        "test": _format(report.name, test),
        "prod": _format(report.name, prod),
        "packages": "\n".join(
            f"{name}=={importlib.metadata.version(name)}" for name in _PACKAGES
        ),
    }


def _format(name: str, settings: Mapping[str, Any]) -> str:
    """Write settings as Pulumi does. Otherwise the first `up` would change the file."""
    config = {}
    for key, value in settings.items():
        config[f"{name}:{key}"] = json.dumps(value) if isinstance(value, int) else value
    text = yaml.safe_dump({"config": config}, sort_keys=False)
    return text.removeprefix("config:\n").replace("\n  - ", "\n    - ").rstrip()


def _plan_ignores(
    project: compose.Project,
    target: pathlib.Path,
    report: Report,
) -> ignores.Lines:
    """Return the lines that ignore files lack, and warn of private files in git."""
    private = ignores.list_private(project)
    for file in private:
        if ignores.ask_git(target.parent, "ls-files", "--", str(file)):
            report.warnings.append(
                f"git tracks {file}. If it has passwords, change them, "
                f"and run: git rm --cached {shlex.quote(str(file))}"
            )

    own = [target / name for name in (*_FILES, *_LOCAL, _UNFINISHED, ".gitignore")]
    # A build may need what the team has in the folder.
    is_shared = not set(target.glob("*")) <= set(own)
    return {
        **ignores.plan_images(project, [*(own if is_shared else [target]), *private]),
        **ignores.plan_git(target.parent, private),
        **ignores.plan_lines(target / ".gitignore", _LOCAL),
    }


def _review(
    target: pathlib.Path, application: trial.Application, report: Report
) -> None:
    """Run each stack as it is written, and report its price and its risks."""
    report.missing = list(review.list_missing(application))
    for stack in _STACKS:
        try:
            settings = trial.read_settings(target, stack)
            deployed, warnings = review.preview(target, report.name, stack, settings)
        except (compose.ComposeError, inputs.ComponentError) as error:
            report.warnings.append(f"Stack {stack} is refused: {error}")
            continue
        specs = [
            {"Name": service.inputs["name"], **service.inputs["spec"]}
            for service in deployed.all("swarm:index:Service")
        ]
        report.stacks[stack] = review.describe_costs(deployed)
        report.warnings += [*warnings, *review.list_outages(specs)]
        volumes = [homes.list_data(spec, homes.Kind.DISK) for spec in specs]
        report.backed_up = sorted(set(report.backed_up).union(*volumes))
