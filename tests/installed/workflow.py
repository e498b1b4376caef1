"""Runs the jobs of the workflow that `init` has written, as GitHub would.

`az` and `gh` are the doubles in `ci_tools`, and `curl` prints the runner's address. A job
logs in as the identity that trusts its OIDC subject. No other action is run.
"""

import re
import shlex
import subprocess

import yaml

from azure_swarm.sandbox import home
from tests.doubles import ci_tools

FILE = ".github/workflows/deploy.yml"
SHA = "1" * 40
_EVENTS = {
    "preview": "pull_request",
    "test": "push",
    "prod": "workflow_dispatch",
    "nightly": "schedule",
}


class Runner:
    """A runner with a checkout. `world` has the state of Azure and GitHub."""

    def __init__(self, repository, folder, variables):
        self.repository = repository
        self.folder = folder
        self.tools = folder / "bin"
        self.world = ci_tools.World(folder / "world.json")
        self.world.install(self.tools, newest=SHA)
        self.add_tool("curl", f"#!/bin/sh\nprintf {home.CLIENT_ADDRESS}\n")
        self.inputs = {}
        self.log = ""
        self.variables = {
            **variables,
            "PATH": f"{self.tools}:{variables['PATH']}",
            "RUNNER_TEMP": str(folder),
            "GITHUB_ENV": str(folder / "env"),
            "GITHUB_PATH": str(folder / "path"),
            "GITHUB_STEP_SUMMARY": str(folder / "summary"),
            "GITHUB_SERVER_URL": "https://example.org",
            "GITHUB_REPOSITORY": "acme/notes",
            "GITHUB_RUN_ID": "7",
            "GITHUB_SHA": SHA,
        }

    def add_tool(self, name, text):
        (self.tools / name).write_text(text)
        (self.tools / name).chmod(0o755)

    def approve(self):
        """Start a run with the command in the last job's summary, as a person would."""
        summary = (self.folder / "summary").read_text()
        (options,) = re.findall(r"^    gh workflow run deploy.yml (.*)", summary, re.M)
        fields = [word.split("=") for word in shlex.split(options) if "=" in word]
        self.inputs = dict(fields)

    def log_in(self, job):
        """Return the object ID of a job's identity, or None if Azure would refuse the job."""
        description = self._read_workflow()["jobs"][job]
        subject = "pull_request" if job == "preview" else "ref:refs/heads/main"
        if "environment" in description:
            subject = f"environment:{description['environment']}"
        client = self._make_variables(job, {}, self._make_context())["ARM_CLIENT_ID"]
        return self.world.log_in(client, f"{ci_tools.SUBJECT_PREFIX}:{subject}")

    def run(self, job, permissions=None, steps=None):
        """Run a job against the sandbox, and return whether it succeeds.

        `permissions` are more environment variables. `steps` replace the job's own steps.
        """
        workflow = self._read_workflow()
        for name in ("env", "path", "summary"):
            (self.folder / name).write_text("")
        context = self._make_context()
        self.log = ""
        succeeds = True

        for step in steps or workflow["jobs"][job]["steps"]:
            awaited = re.search(
                r"!cancelled\(\) && (\S+) != 'skipped'", step.get("if", "")
            )
            is_due = awaited[1] in context if awaited else succeeds
            if file := re.fullmatch(r"hashFiles\('(.+)'\) != ''", step.get("if", "")):
                is_due &= (self.repository / file[1]).exists()
            if "run" not in step or not is_due:
                continue
            done = subprocess.run(
                ["bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", step["run"]],
                cwd=self.repository / workflow["defaults"]["run"]["working-directory"],
                env=self._make_variables(job, step, context) | (permissions or {}),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                errors="replace",
            )
            self.log += done.stdout
            succeeds &= done.returncode == 0
            outcome = "failure" if done.returncode else "success"
            context[f"steps.{step.get('id')}.outcome"] = outcome
        return succeeds

    def _read_workflow(self):
        return yaml.safe_load((self.repository / FILE).read_text())

    def _make_context(self):
        context = {"github.event.number": "12", "github.token": "token"}
        for name, value in self.world.read()["variables"].items():
            context[f"vars.{name}"] = value
        return context | {f"inputs.{name}": text for name, text in self.inputs.items()}

    def _make_variables(self, job, step, context):
        workflow = self._read_workflow()
        written = {**workflow["env"], **workflow["jobs"][job].get("env", {})}
        written |= {**step.get("env", {}), "CLOUD": "sandbox"}
        variables = {"GITHUB_EVENT_NAME": _EVENTS[job], **self.variables}
        for name, text in written.items():
            variables[name] = re.sub(
                r"\${{ (\S+) }}", lambda match: context.get(match[1], ""), text
            )
        if not step:
            return variables

        for line in (self.folder / "env").read_text().splitlines():
            name, _, variables[name] = line.partition("=")
        added = (self.folder / "path").read_text().splitlines()
        variables["PATH"] = ":".join([*added, variables["PATH"]])
        return variables
