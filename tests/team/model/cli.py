"""A model of the `pulumi` command, with its state backend in memory.

A command or an option that it does not know raises `NotImplementedError`.
"""

import argparse
import dataclasses
import json
import os
import pathlib
import re
import subprocess

from tests.team.model import configs, engine, programs, reports, values

_SWITCHES = (
    "continue-on-error diff expect-no-changes no-select non-interactive open path "
    "plaintext preserve-config preview-only secret show-secrets skip-preview yes"
)
_FAILED = 1


class CommandError(Exception):
    """Pulumi prints this message and fails."""


@dataclasses.dataclass
class Stack:
    """What the backend stores for a stack."""

    resources: list = dataclasses.field(default_factory=list)
    history: list = dataclasses.field(default_factory=list)
    pending: list = dataclasses.field(default_factory=list)
    """The operations that a killed run has left unfinished."""
    is_locked: bool = False


def _make_parser():
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("words", nargs="*")
    parser.add_argument("--stack", "-s")
    parser.add_argument("--json", nargs="?", const=True)
    parser.add_argument("--page", type=int, default=1)
    parser.add_argument("--page-size", type=int, default=10)
    for name in _SWITCHES.split():
        parser.add_argument(f"--{name}", action="store_true")
    for name in ("color", "config-file", "event-log", "exec-agent", "file"):
        parser.add_argument(f"--{name}")
    for name in ("exclude", "target"):
        parser.add_argument(f"--{name}", action="append", default=[])
    parser.usage = "pulumi"
    return parser


_PARSER = _make_parser()


class Command:
    """One call of `pulumi`. The method `do_stack_ls` is the command `stack ls`."""

    def __init__(self, stacks, make_plugin, arguments, stdin):
        self._stacks = stacks
        self._make_plugin = make_plugin
        self._stdin = stdin
        self._options, unknown = _PARSER.parse_known_intermixed_args(arguments)
        if unknown:
            raise NotImplementedError(f"The model of Pulumi lacks {unknown}.")
        self._name = self._options.stack or os.environ.get("PULUMI_STACK")
        self._stdout = ""

    def run(self):
        """Return the exit code, stdout and stderr."""
        words = self._options.words
        for length in (2, 1):
            name = "_".join(["do", *words[:length]]).replace("-", "_")
            if hasattr(self, name):
                try:
                    code = getattr(self, name)(*words[length:])
                except CommandError as error:
                    return _FAILED, self._stdout, f"error: {error}\n"
                return code or 0, self._stdout, ""
        raise NotImplementedError(f"The model of Pulumi lacks {words}.")

    def do_whoami(self):
        self._print({"user": "root", "url": find_backend()})

    def do_stack_init(self, name=None):
        name = name or self._options.stack
        if not name:
            raise CommandError("missing stack name")
        if name in self._stacks:
            raise CommandError(f"stack '{name}' already exists")
        self._stacks[name] = Stack()

    def do_stack_ls(self):
        self._print([{"name": name} for name in self._stacks])

    def do_stack_rm(self):
        if self._stack.resources:
            raise CommandError(f"'{self._name}' still has resources")
        del self._stacks[self._name]

    def do_stack_output(self):
        show = values.reveal if self._options.show_secrets else values.mask
        self._print(show(engine.get_outputs(self._stack.resources)))

    def do_stack_history(self):
        size = self._options.page_size
        start = (self._options.page - 1) * size
        self._print(self._stack.history[start : start + size])

    def do_stack_export(self):
        show = (
            values.to_plaintext if self._options.show_secrets else values.to_ciphertext
        )
        deployment = {
            "resources": list(map(_omit_empty, self._stack.resources)),
            "pending_operations": [
                operation | {"resource": _omit_empty(operation["resource"])}
                for operation in self._stack.pending
            ],
        }
        self._print({"version": 3, "deployment": show(_omit_empty(deployment))})

    def do_stack_import(self):
        self._require_unlocked()
        file = self._options.file
        export = json.loads(pathlib.Path(file).read_text() if file else self._stdin)
        resources = values.from_export(export["deployment"].get("resources", []))
        earlier = set()
        for entry in resources:
            if missing := engine.list_needed(entry) - earlier:
                raise CommandError(
                    f"{entry['urn']} refers to missing {sorted(missing)}"
                )
            earlier.add(entry["urn"])
        self._stack.resources = [
            {"inputs": {}, "outputs": {}} | entry for entry in resources
        ]
        self._stack.pending = []

    def do_cancel(self):
        self._stack.is_locked = False

    def do_state_unprotect(self, urn):
        for entry in self._stack.resources:
            if entry["urn"] == urn:
                entry["protect"] = False

    def do_config(self):
        self._print(self._config.describe(shows_secrets=self._options.show_secrets))

    def do_config_get(self, key):
        try:
            entry = self._config.get(self._split(key))
        except KeyError as error:
            raise CommandError(f"configuration key '{key}' not found") from error
        self._stdout = (
            json.dumps(entry) if self._options.json else f"{entry['value']}\n"
        )

    def do_config_set(self, key, value=None):
        keys = self._split(key)
        if value is None:
            value = re.sub(r"\r?\n\Z", "", self._stdin)
        if self._options.secret:
            value = configs.encrypt(value)
        elif len(keys) > 1:
            value = configs.guess_type(value)
        self._config.set(keys, value)

    def do_config_set_all(self):
        for key, entry in json.loads(self._options.json).items():
            value = entry.get("objectValue", entry.get("value"))
            self._config.set(
                [key], configs.encrypt(value) if entry.get("secret") else value
            )

    def do_config_rm(self, key):
        self._config.remove(self._split(key))

    def do_preview(self):
        self._options.preview_only = True
        return self.do_up()

    def do_up(self):
        return self._change("update", self._run_program)

    def do_refresh(self):
        return self._change("refresh", lambda run: programs.wait_for(run.refresh()))

    def do_destroy(self):
        return self._change("destroy", lambda run: programs.wait_for(run.delete_rest()))

    @property
    def _stack(self):
        return self._open(self._name)

    @property
    def _config(self):
        self._open(self._name)
        return configs.Config(self._name, self._options.config_file)

    def _open(self, name):
        stack = self._stacks.get(name.rpartition("/")[2])
        if stack is None:
            raise CommandError(f"no stack named '{name}' found")
        return stack

    def _require_unlocked(self):
        if self._stack.is_locked:
            raise CommandError(
                "the stack is currently locked by 1 lock(s). Either wait for the other "
                "process(es) to end or delete the lock file with `pulumi cancel`."
            )

    def _print(self, value):
        self._stdout += json.dumps(value) + "\n"

    def _split(self, key):
        return values.split_path(key) if self._options.path else [key]

    def _is_target(self, urn):
        is_included = _matches(urn, self._options.target or ["**"])
        return is_included and not _matches(urn, self._options.exclude)

    def _change(self, kind, operate):
        """Preview an operation, apply it, and return the exit code."""
        options = self._options
        is_confirmed = options.yes or os.environ.get("PULUMI_SKIP_CONFIRMATIONS")
        skips = options.skip_preview or os.environ.get("PULUMI_OPTION_SKIP_PREVIEW")
        if not (is_confirmed or skips or options.preview_only):
            raise CommandError(
                "--yes must be passed in to proceed in non-interactive mode"
            )

        if not options.preview_only:
            self._require_unlocked()
        if options.preview_only or not skips:
            report = reports.Report(is_preview=True)
            self._run_engine(operate, report)
            if options.preview_only or report.has_failed:
                return _FAILED if report.has_failed else 0

        started = engine.format_time()
        report = reports.Report(is_preview=False)
        # Only an interrupted creation stays pending, since it may have left a resource.
        self._stack.pending = [
            item for item in self._stack.pending if item["type"] == "creating"
        ]
        self._stack.resources = self._run_engine(operate, report)
        update = {
            "kind": kind,
            "result": "failed" if report.has_failed else "succeeded",
            "startTime": started,
            "endTime": engine.format_time(),
            "config": self._config.describe(shows_secrets=False),
            "environment": _describe_checkout(),
        }
        if options.exec_agent:
            update["environment"]["exec.agent"] = options.exec_agent
        self._stack.history.insert(0, update)
        return _FAILED if report.has_failed else 0

    def _run_engine(self, operate, report):
        """Run the engine once, print its report, and return the new state."""
        options = self._options
        run = engine.Run(
            self._stack.resources,
            self._make_plugin,
            report,
            continues=options.continue_on_error,
            is_target=self._is_target,
            excludes=bool(options.exclude),
        )
        try:
            operate(run)
        except engine.Killed:
            self._stack.is_locked = not options.preview_only
            if not report.is_preview:
                self._stack.resources, pending = run.checkpoint
                self._stack.pending += pending
            raise
        if options.expect_no_changes and report.steps:
            report.error("", "no changes were expected but changes occurred")

        if options.json and os.environ.get("PULUMI_ENABLE_STREAMING_JSON_PREVIEW"):
            for event in report.list_events():
                self._print(event)
        elif options.json:
            self._print(report.make_json())
        else:
            self._stdout += report.make_text()
        if options.event_log:
            lines = [f"{json.dumps(event)}\n" for event in report.list_events()]
            pathlib.Path(options.event_log).write_text("".join(lines))
        return run.resources

    def _run_program(self, run):
        entries = self._config.describe(shows_secrets=True)
        config = {key: entry["value"] for key, entry in entries.items()}
        secret_keys = [key for key, entry in entries.items() if entry["secret"]]
        os.environ["PULUMI_CONFIG"] = json.dumps(config)
        os.environ["PULUMI_CONFIG_SECRET_KEYS"] = json.dumps(secret_keys)
        monitor = programs.Monitor(
            run,
            configs.read_project()["name"],
            self._name,
            lambda name: self._open(name).resources,
        )
        monitor.run_program(config, secret_keys)


def find_backend():
    """Return the URL of the state backend. The variable overrides the project."""
    return (
        os.environ.get("PULUMI_BACKEND_URL") or configs.read_project()["backend"]["url"]
    )


def _omit_empty(fields):
    return {key: value for key, value in fields.items() if value or key == "custom"}


def _matches(urn, patterns):
    expressions = [
        re.escape(pattern).replace(r"\*\*", ".*").replace(r"\*", "[^:]*")
        for pattern in patterns
    ]
    return any(re.fullmatch(expression, urn) for expression in expressions)


def _describe_checkout():
    def ask(*words):
        return subprocess.run(["git", *words], capture_output=True, text=True).stdout

    commit, _, author = ask("log", "-1", "--format=%H %an").strip().partition(" ")
    is_dirty = bool(ask("status", "--porcelain"))
    return {"git.head": commit, "git.author": author, "git.dirty": json.dumps(is_dirty)}
