"""The file that a failed `make smoke` leaves: enough to mend the fault, and no secret."""

import contextlib
import importlib.metadata
import os
import platform
import re
from collections.abc import Iterable, Mapping

from azure_swarm.operate.stack import state
from tests.e2e import environment

FILE = environment.CHECKOUT / "smoke-failure.md"
_PACKAGES = ("pulumi", "pulumi-azure-native", "pulumi-docker")
_SECRET_NAME = re.compile("SECRET|TOKEN|PASSWORD|PASSPHRASE|KEY", re.IGNORECASE)
# Shorter texts are in every line.
_SHORTEST = 6


class Evidence:
    """What is known of a failed run, by title."""

    def __init__(self, env: environment.Environment) -> None:
        self._env = env
        self._parts: dict[str, str] = {}
        self._secrets = [
            value for name, value in os.environ.items() if _SECRET_NAME.search(name)
        ]

    def add(self, title: str, error: Exception) -> None:
        """Keep an error, and ask the environment how it stands before it goes."""
        output = getattr(error, "stderr", None) or ""
        self._parts[title] = f"{type(error).__name__}: {error}\n{output}"
        # The environment may be broken in any way.
        with contextlib.suppress(Exception):
            export = self._env.read("stack", "export", "--show-secrets")
            self._secrets += state.list_secret_texts(export)
            deployed = [item["urn"] for item in state.list_entries(export)]
            self._parts[f"The state after: {title}"] = "\n".join(deployed)
        with contextlib.suppress(Exception):
            self._parts[f"doctor after: {title}"] = self._env.run("doctor", check=False)

    def write(self, steps: str, settings: Mapping[str, object]) -> None:
        """Write the file."""
        versions = [f"{name} {importlib.metadata.version(name)}" for name in _PACKAGES]
        lines = [platform.platform(), f"Python {platform.python_version()}", *versions]
        lines += [f"{key}: {value}" for key, value in settings.items()]
        parts = {"Versions and settings": "\n".join(lines), **self._parts}

        text = f"# A failed run of make smoke\n\n{steps}"
        for title, content in parts.items():
            text += f"\n## {title}\n````\n{content.strip()}\n````\n"
        FILE.write_text(_hide(text, self._secrets), encoding="utf-8")


def _hide(text: str, secrets: Iterable[str]) -> str:
    """Replace each line of each secret, the longest first."""
    lines = {line.strip() for secret in secrets for line in secret.splitlines()}
    for line in sorted(lines, key=len, reverse=True):
        if len(line) >= _SHORTEST:
            text = text.replace(line, "[secret]")
    return text
