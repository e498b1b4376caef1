"""Writes the Pulumi project. Whatever can be refused is refused before the first write."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shlex
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

import yaml

from azure_swarm import compose, hints, operate, user_files
from azure_swarm.components import inputs
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.compose import pulumi_files
from azure_swarm.engine_api import homes
from azure_swarm.operate import projects, settings_files
from azure_swarm.scaffold import (
    choices,
    compose_files,
    draft,
    ignores,
    override,
    pins,
    ports,
    review,
    stack_files,
    trial,
    workflow,
)

_PROD = "Pulumi.prod.yaml"
_SMALL_PROD = "Pulumi.small.yaml"
_PROGRAM = ("__main__.py", "pytest.ini", "requirements.txt", "test_stacks.py")
# By Pulumi.yaml, the next run knows the folder as ours. So it comes first.
_FILES = (
    projects.FILE,
    override.FILE,
    *(f"Pulumi.{stack}.yaml" for stack in stack_files.STACKS),
    *_PROGRAM,
)
_UNFINISHED = ".unfinished"


@dataclasses.dataclass
class Report:
    """What was done and found. Paths are relative to the working folder."""

    name: str
    location: str
    files: list[str] = dataclasses.field(default_factory=list)
    """The application's compose files, in the order in which they are merged."""
    other_files: list[str] = dataclasses.field(default_factory=list)
    created: list[str] = dataclasses.field(default_factory=list)
    kept: list[str] = dataclasses.field(default_factory=list)
    appended: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    adaptations: list[str] = dataclasses.field(default_factory=list)
    """What a new override file changes."""
    open_choices: list[str] = dataclasses.field(default_factory=list)
    """The questions that nobody has answered."""
    proposal: str = ""
    """The lines that an existing project's override file is missing."""
    public_ports: list[int | str] = dataclasses.field(default_factory=list)
    entry_points: list[str] = dataclasses.field(default_factory=list)
    closed_ports: list[str] = dataclasses.field(default_factory=list)
    stacks: dict[str, dict[str, Any]] = dataclasses.field(default_factory=dict)
    small_prod: dict[str, Any] = dataclasses.field(default_factory=dict)
    """The cost of the one-host prod, if a new project has the larger prod."""
    backed_up: list[str] = dataclasses.field(default_factory=list)
    warnings: list[str] = dataclasses.field(default_factory=list)
    harmless_notices: int = 0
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
    file: str | Sequence[str] = "",
    name: str = "",
    location: str = "",
    pin: str = "",
    ci: str = "",
    prod: str = "",
) -> Report:
    """Write the project's missing files. `folder` is the working one. Raise a `ToolError`."""
    if prod not in ("", stack_files.SMALL):
        raise operate.OptionError("PROD", stack_files.SMALL, prod)
    folder = folder.resolve()
    paths = [file] if isinstance(file, str) else file
    given = [folder / path for path in dict.fromkeys(paths) if path]
    root = folder if given else compose_files.find_root(folder)
    planned = workflow.plan(ci, root / projects.FOLDER) if ci else None

    with tempfile.TemporaryDirectory() as scratch:
        writer = _Writer(folder, root / projects.FOLDER, pathlib.Path(scratch))
        writer.choose_application(given, name, location)
        with writer.name_compose_files():
            writer.check(location)
            writer.plan(pin, prod)
        writer.write_project()
        if planned:
            writer.write(*planned)
            writer.report.ci_commands = [f"{hints.SCRIPT} ci setup"]
        writer.review()
    return writer.report


class _Writer:
    """One run of `init`. Call its methods in the order of their definitions."""

    report: Report
    _settings: dict[str, Any]
    _files: list[pathlib.Path]
    _draft: draft.Draft
    _texts: dict[str, str]

    def __init__(
        self, folder: pathlib.Path, target: pathlib.Path, scratch: pathlib.Path
    ) -> None:
        self._folder = folder
        self._target = target
        self._scratch = scratch
        self._override = target / override.FILE
        self._is_new = not _has_project(target)
        # Answers are stored in the override file, which is never overwritten.
        self._ask: choices.Ask = choices.ask_on_terminal
        if self._override.exists():
            self._ask = choices.ask_nobody

    def choose_application(
        self, given: Sequence[pathlib.Path], name: str, location: str
    ) -> None:
        """Choose the compose files and the name, or read them from the existing project."""
        if self._is_new:
            self._choose_new(given, name)
        else:
            self._read_existing()
            if given or name or location:
                self.report.warnings.append(
                    "The name, region and compose files come from the existing "
                    f"{projects.FILE}. To change the compose files, edit its setting "
                    "'applications'."
                )
        self.report.files = [self._show(file) for file in self._files]
        candidates = compose_files.list_candidates(self._target.parent)
        shown = [self._show(file) for file in candidates]
        self.report.other_files = [
            path for path in shown if path not in self.report.files
        ]

    def _choose_new(self, given: Sequence[pathlib.Path], name: str) -> None:
        root = self._target.parent
        files = given or compose_files.choose(root, self._ask)
        name = choices.choose_name(name, files, root)
        self.report = Report(name, location="")
        if not given:
            self.report.warnings += compose_files.list_warnings(root, files)
        self._files = [*files, self._override]
        entries = [
            f"{name}={os.path.relpath(file, self._target)}" for file in self._files
        ]
        self._settings = {"applications": entries}

    def _read_existing(self) -> None:
        """Read the first application of the project."""
        self._settings = trial.read_settings(self._target, "dev")
        entries: Any = self._settings.get("applications")
        is_list = entries and isinstance(entries, list)
        if not is_list or not all("=" in str(entry) for entry in entries):
            raise operate.ToolError(
                f"{self._target / projects.FILE}: applications must be a list such as "
                f'["app=../compose.yaml"]; got {entries!r}.'
            )
        paths, *_ = pulumi_files.group_applications(entries).values()
        self._files = [
            pathlib.Path(os.path.normpath(self._target / path)) for path in paths
        ]
        location = self._settings.setdefault("location", "")
        self.report = Report(projects.Project(self._target).name, location)

    @contextlib.contextmanager
    def name_compose_files(self) -> Iterator[None]:
        """Add the chosen compose files and the other candidates to an error."""
        try:
            yield
        except (compose.ComposeError, inputs.ComponentError) as error:
            read = [self._show(file) for file in self._files if file.exists()]
            lines = [self._shorten_paths(str(error))]
            if others := self.report.other_files:
                lines.append(
                    f"Compose files that were read: {', '.join(read) or 'none'}. Other "
                    f"candidates: {', '.join(others)}. To choose or merge files, repeat "
                    f"{hints.current().option('FILE')}."
                )
            raise operate.ToolError("\n".join(lines)) from error

    def check(self, location: str) -> None:
        """Refuse what a swarm cannot accept before any question. Then choose the region."""
        if not self._override.exists():
            application, _, _ = self._settings["applications"][0].partition("=")
            files = [file for file in self._files if file != self._override]
            draft.check(application, files, self._settings)
        if self._is_new:
            self._choose_region(location)

    def _choose_region(self, location: str) -> None:
        region = choices.choose_region(location)
        self.report.location = self._settings["location"] = region
        if region == choices.CLOSED_REGION:
            self.report.warnings.append(
                "West Europe accepts only tenants that have resources there already. "
                f"If yours has none, change location in {projects.FILE}."
            )

    def plan(self, pin: str, prod: str) -> None:
        """Adapt the application, and make the text of each file."""
        name = self.report.name
        application, _, _ = self._settings["applications"][0].partition("=")
        files = [
            file for file in self._files if file != self._override or file.exists()
        ]
        self._draft = draft.create(
            application, files, self._settings, self._scratch, self._ask, self._is_new
        )
        self.report.warnings += self._draft.changes.warnings
        self.report.open_choices = self._draft.changes.open_choices
        self._choose_ports()

        model = self._draft.application.model
        hosts = stack_files.choose_hosts(name, model, self.report.location)
        values = stack_files.make_values(name, self._settings, hosts)
        values["managers"] = "1" if prod else "3"
        open_choices = self.report.open_choices
        values["entries"] = override.format_entries(self._draft.entries, open_choices)
        values["command"] = self._make_compose_command()
        values["pin"] = ""
        if not (self._target / "requirements.txt").exists():
            values["pin"], warnings = pins.make_requirement(pin, self._folder)
            self.report.warnings += warnings

        self._texts = {file: stack_files.fill(file, values) for file in _FILES}
        small = stack_files.fill(_SMALL_PROD, values)
        if prod:
            self._texts[_PROD] = small
        if self._override not in self._files:
            del self._texts[override.FILE]
        if prod and (self._target / _PROD).exists():
            self.report.warnings.append(
                f"{_PROD} is kept. For the small prod, delete it and test_stacks.py, and "
                "run this command again."
            )
        if self._is_new:
            # This preview also refuses an application that no stack could deploy.
            cost = self._preview_draft(small)
            self.report.small_prod = {} if prod else cost

    def _choose_ports(self) -> None:
        application = self._draft.application
        model = application.model
        if "publicPorts" not in self._settings:
            chosen = ports.choose_public(model, application.variables, self._ask)
            entries = port_lists.format_list(port.key for port in chosen)
            self._settings["publicPorts"] = json.loads(entries)

        report = self.report
        report.public_ports = settings_files.parse(self._settings["publicPorts"])
        public = port_lists.select_public(report.public_ports, model.published)
        report.entry_points = [
            ports.describe(port) for port in model.published if port.key in public
        ]
        report.closed_ports = list(
            ports.list_closed(model, application.variables, public)
        )
        if not public:
            report.warnings.append(
                "No port is open to the internet, because no published port is clearly that "
                "of the website. Publish that port with 'ports' in a compose file if it is "
                f"missing there, and list it in publicPorts in {projects.FILE}."
            )

    def _make_compose_command(self) -> str:
        paths = [os.path.relpath(file, self._target.parent) for file in self._files]
        flags = [word for path in paths for word in ("-f", path)]
        return " ".join(shlex.join(["docker", "compose", *flags, "config"]).split())

    def _preview_draft(self, stack_file: str) -> dict[str, Any]:
        """Run a stack file against mocks before the project exists, and return its cost."""
        name = self.report.name
        config = yaml.safe_load(stack_file)["config"]
        own = {key.removeprefix(f"{name}:"): value for key, value in config.items()}
        entries = [f"{name}={file}" for file in self._draft.files]
        settings = {**self._settings, **own, "applications": entries}
        # The program may write .dockerfiles into its folder.
        deployed, _ = review.preview(self._scratch, name, "prod", settings)
        return review.describe_costs(deployed)

    def write_project(self) -> None:
        """Extend the ignore files, and write the project's missing files."""
        project = self._draft.application.project
        own = [*_FILES, _UNFINISHED]
        for file, lines in ignores.plan(
            project, self._target, own, self._draft.changes.data_folders
        ).items():
            if lines:
                file.parent.mkdir(exist_ok=True)
                user_files.append_lines(file, lines)
                self.report.appended[self._show(file)] = lines

        entries = self._draft.entries
        if override.FILE in self._texts and not self._override.exists():
            self.report.adaptations = list(override.describe(entries))
        else:
            self.report.proposal = self._make_proposal()
        for name, text in self._texts.items():
            self.write(self._target / name, text)

    def _make_proposal(self) -> str:
        """Return the entries that an existing project is missing, as YAML with instructions."""
        entries = self._draft.entries
        if not entries:
            return ""
        advice = f"# Merge these lines into {self._show(self._override)}."
        if self._override not in self._files:
            application, _, _ = self._settings["applications"][0].partition("=")
            advice = (
                f"# Save these lines as {self._show(self._override)}, and append "
                f"{application}={override.FILE} to 'applications' in {projects.FILE}."
            )
        return f"{advice}\n{override.format_entries(entries)}"

    def write(self, path: pathlib.Path, text: str) -> None:
        """Write a file unless it exists."""
        if os.path.lexists(path):
            self.report.kept.append(self._show(path))
            return
        # A file is there as a whole or not at all, so an interrupted run can be repeated.
        path.parent.mkdir(parents=True, exist_ok=True)
        unfinished = path.with_name(_UNFINISHED)
        unfinished.write_text(f"{text.rstrip()}\n", encoding="utf-8")
        unfinished.rename(path)
        self.report.created.append(self._show(path))

    def review(self) -> None:
        """Run each stack as it is written, and report its price and its risks."""
        report = self.report
        application = self._draft.application
        missing = review.MissingValues(application, self._target, self._folder)
        report.missing += missing.list_advice()
        report.warnings += missing.list_warnings()
        notices = application.model.warnings
        report.harmless_notices = sum(notice.is_harmless for notice in notices)
        if tracked := ignores.list_tracked(application.project, self._folder):
            report.warnings.append(
                f"git tracks {', '.join(tracked)}. If there are passwords in it, change "
                f"them, and run: {shlex.join(['git', 'rm', '--cached', *tracked])}. "
                "Then run init again, which prints the commands that store the values in a stack."
            )
        for stack in stack_files.STACKS:
            self._review_stack(stack)
        report.warnings = list(dict.fromkeys(map(self._shorten_paths, report.warnings)))

    def _review_stack(self, stack: str) -> None:
        report = self.report
        application = self._draft.application
        is_pending = self._draft.changes.pending or self._draft.changes.placeholders
        try:
            settings = trial.read_settings(self._target, stack)
            if is_pending:
                # The loader refuses an open mount, so the price assumes the suggested answer.
                entry = f"{application.project.stack}={self._draft.files[-1]}"
                settings["applications"] = [*settings["applications"], entry]
            deployed, warnings = review.preview(
                self._target, report.name, stack, settings
            )
        except (compose.ComposeError, inputs.ComponentError) as error:
            report.warnings.append(f"Stack {stack} is invalid: {error}")
            return
        report.stacks[stack] = review.describe_costs(deployed)
        report.warnings += warnings
        if stack == "prod":
            report.missing += review.list_external(application.model, deployed)
        if is_pending:
            return
        for service in deployed.all("swarm:index:Service"):
            spec = {"Name": service.inputs["name"], **service.inputs["spec"]}
            volumes = homes.list_data(spec, homes.Kind.DISK)
            report.backed_up = sorted({*report.backed_up, *volumes})

    def _shorten_paths(self, text: str) -> str:
        """Name the compose files in a message as seen from the working folder."""
        temporary = str(self._scratch / override.FILE)
        # The written file has other line numbers than the draft.
        text = re.sub(rf"({re.escape(temporary)}):\d+", r"\1", text)
        names = {temporary: self._show(self._override)}
        for file in self._files:
            relative = os.path.relpath(file, self._target)
            names[str(file)] = names[relative] = self._show(file)
        return review.replace_paths(text, names)

    def _show(self, path: pathlib.Path) -> str:
        return os.path.relpath(path, self._folder)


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
                f"{path} belongs to another program, and {projects.FOLDER}/ would "
                "clash with it. Move it, or run init in another folder and name the "
                "compose file."
            )
    if target.exists() and not target.is_dir():
        raise operate.ToolError(f"{target} must be a folder; rename the file.")
    return False
