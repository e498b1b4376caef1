"""Runs the command-line tools of Azure and GitHub, and returns their JSON output."""

import json
import re
import subprocess
from typing import Any

from azure_swarm import operate

_MISSING = re.compile(r"\(SecretNotFound\)|\(HTTP 404\)")
# A log line from `az` starts with its level, sometimes followed by an ID that may be wrong.
_LOG_PREFIX = re.compile(r"^(ERROR|WARNING): (/subscriptions/\S+: )?", re.MULTILINE)
# If only some of the `--ids` fail, `az` exits with 0 and prints the errors as warnings.
_PARTIAL = "Encountered more than one exception."


class NotFoundError(operate.ToolError):
    """The requested key vault secret or GitHub object does not exist."""


def az(*arguments: str, stdin: str = "") -> Any:
    """Run the Azure CLI, or raise a `ToolError`. Pass secrets only in `stdin`."""
    verbosity = [] if "--ids" in arguments else ["--only-show-errors"]
    return _run(["az", *arguments, "--output", "json", *verbosity], stdin)


def gh(*arguments: str, stdin: str = "") -> Any:
    """Run GitHub's CLI, or raise a `ToolError`."""
    return _run(["gh", *arguments], stdin)


def _run(command: list[str], stdin: str) -> Any:
    try:
        done = subprocess.run(command, input=stdin.encode(), capture_output=True)
    except OSError as error:
        raise operate.ToolError(
            f"The program {command[0]} cannot be started. Install it, and log in with it."
        ) from error
    log = _LOG_PREFIX.sub("", done.stderr.decode(errors="replace"))
    if done.returncode == 0 and _PARTIAL not in log:
        return json.loads(done.stdout or "null")

    name, _, _ = " ".join(command).partition(" --")
    reason = " ".join(log.replace(_PARTIAL, "").split())
    kind = NotFoundError if _MISSING.search(reason) else operate.ToolError
    raise kind(f"'{name}' failed: {reason}")
