"""Runs the `run:` steps of a job in the workflow that `init` has written, as GitHub would.

`az`, `curl` and `gh` are stand-ins. Of the steps that use an action, none is run.
"""

import json
import re
import shlex
import subprocess
import sys

import yaml

from azure_swarm.sandbox import home

FILE = ".github/workflows/deploy.yml"
SHA = "1" * 40
_GH = """\
import json, os, pathlib, re, subprocess, sys

_, path, *words = sys.argv[1:]
options = dict(zip(words, words[1:]))
file = pathlib.Path(os.environ["RUNNER_TEMP"], "github.json")
github = json.loads(file.read_text())
method = options.get("--method", "GET")
route = method, re.sub(r"\\d+", "N", path.removeprefix("repos/acme/notes/"))

if route == ("GET", "git/refs/heads/main"):
    answer = {"object": {"sha": github["newest"]}}
elif route == ("GET", "issues/N/comments"):
    answer = github["comments"]
else:
    text = pathlib.Path(options["--field"].removeprefix("body=@")).read_text(errors="replace")
    if len(text) > 65536:
        sys.exit("gh: Body is too long (HTTP 422)")
    if route == ("POST", "issues/N/comments"):
        number = len(github["comments"])
        github["comments"].append({"id": number, "user": {"login": "github-actions[bot]"}})
    else:
        assert route == ("PATCH", "issues/comments/N")
        number = int(path.rpartition("/")[2])
    github["comments"][number]["body"] = text
    file.write_text(json.dumps(github))
if "--jq" in options:
    subprocess.run(["jq", "-r", options["--jq"]], input=json.dumps(answer), text=True, check=True)
"""


class Runner:
    """A runner with a checkout. `github` has the comments, and the branch's newest commit."""

    def __init__(self, repository, folder, variables):
        self.repository = repository
        self.folder = folder
        self.tools = folder / "bin"
        self.tools.mkdir(parents=True)
        self.add_tool("az", "#!/bin/sh\n")
        self.add_tool("curl", f"#!/bin/sh\nprintf {home.CLIENT_ADDRESS}\n")
        self.add_tool("gh", f"#!{sys.executable}\n{_GH}")
        self.github = {"comments": [], "newest": SHA}
        self.inputs = {}
        self.log = ""
        self._variables = {
            **variables,
            "PATH": f"{self.tools}:{variables['PATH']}",
            "RUNNER_TEMP": str(folder),
            "GITHUB_ENV": str(folder / "env"),
            "GITHUB_PATH": str(folder / "path"),
            "GITHUB_STEP_SUMMARY": str(folder / "summary"),
            "GITHUB_SERVER_URL": "https://example.org",
            "GITHUB_REPOSITORY": "acme/notes",
            "GITHUB_REF": "refs/heads/main",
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

    def run(self, job):
        """Run a job against the sandbox, and return whether it succeeds."""
        workflow = yaml.safe_load((self.repository / FILE).read_text())
        for name in ("env", "path", "summary"):
            (self.folder / name).write_text("")
        (self.folder / "github.json").write_text(json.dumps(self.github))
        context = {"github.event.number": "12", "steps.preview.outcome": "skipped"}
        context |= {f"inputs.{name}": value for name, value in self.inputs.items()}
        self.log = ""
        succeeds = True

        for step in workflow["jobs"][job]["steps"]:
            if "run" not in step or not (succeeds or "if" in step):
                continue
            written = {**workflow["env"], **step.get("env", {}), "CLOUD": "sandbox"}
            done = subprocess.run(
                ["bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", step["run"]],
                cwd=self.repository / workflow["defaults"]["run"]["working-directory"],
                env=self._make_variables(written, context),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                errors="replace",
            )
            self.log += done.stdout
            succeeds &= done.returncode == 0
            outcome = "failure" if done.returncode else "success"
            context[f"steps.{step.get('id')}.outcome"] = outcome

        self.github = json.loads((self.folder / "github.json").read_text())
        return succeeds

    def _make_variables(self, written, context):
        variables = dict(self._variables)
        for name, text in written.items():
            variables[name] = re.sub(
                r"\${{ (\S+) }}", lambda match: context.get(match[1], "x"), text
            )
        for line in (self.folder / "env").read_text().splitlines():
            name, _, variables[name] = line.partition("=")
        added = (self.folder / "path").read_text().splitlines()
        variables["PATH"] = ":".join([*added, variables["PATH"]])
        return variables
