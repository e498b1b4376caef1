"""A team's repository with a compose file, and what `init` makes of it."""

import re
import subprocess

import yaml

from azure_swarm.engine_api import Service
from azure_swarm.scaffold import choices, draft, override, trial

COPIES_ALL = "FROM python:3\nWORKDIR /app\nCOPY . .\nCMD main.py\n"


def press_enter(prompt):
    """Accept every suggestion, and type the candidates for data, or that a service is a server."""
    if prompt.startswith("Which folders"):
        found = re.search(r"Candidates: (.*)\.\n", prompt)
        return found[1] if found else "none"
    if prompt.endswith("server/job/development:"):
        return "server"
    assert prompt.endswith("]:"), prompt
    return ""


def answer(*lines):
    """Return a user who types these lines, and fails at any further question."""
    remaining = list(lines)
    return lambda _prompt: remaining.pop(0)


class Repository:
    """A git repository whose Dockerfile copies the source code to /app."""

    def __init__(self, folder):
        self.folder = folder / "app"
        self._scratch = folder
        self.write(
            {
                "Dockerfile": COPIES_ALL,
                "main.py": "print()",
                ".dockerignore": ".git\n.env",
            }
        )
        subprocess.run(["git", "init", "--quiet"], cwd=self.folder, check=True)

    def write(self, files):
        """Write files, given their texts by path."""
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def adapt(self, services, ask=press_enter, **sections):
        """Write the compose file and its override file, and return the merged services."""
        self.plan(services, ask, sections)
        return self.read()

    def plan(self, services, ask, sections):
        """Write the compose file and its override file, which may leave choices open."""
        text = yaml.safe_dump({"services": services, **sections}, sort_keys=False)
        self.write({"compose.yaml": text})
        self.files = [self.folder / "compose.yaml"]
        self.draft = draft.create("app", self.files, {}, self._scratch, ask)
        self.override = override.format_entries(
            self.draft.entries, self.draft.changes.open_choices
        )
        self._save()

    def enable_suggestions(self):
        """Do what the override file's header says, and return the merged services."""
        return self.replace_override(re.sub(r"(?m)^#", "", self.override))

    def replace_override(self, text):
        """Write the override file as a user would, and return the merged services."""
        self.override = text
        self._save()
        return self.read()

    def adapt_again(self):
        """Return what a second run finds."""
        return draft.create("app", self.files, {}, self._scratch, choices.ask_nobody)

    def _save(self):
        self.write({f"deploy/{override.FILE}": self.override})
        self.files[1:] = [self.folder / "deploy" / override.FILE]

    def read(self):
        """Return the merged services, or raise the refusal of a preview."""
        self.model = trial.read("app", self.files, {}).model
        return {key: Service(spec) for key, spec in self.model.services.items()}


def list_mounts(service):
    """Return the source of each mount of a service, by target."""
    return {
        mount["Target"]: mount.get("Source", mount["Type"]) for mount in service.mounts
    }
