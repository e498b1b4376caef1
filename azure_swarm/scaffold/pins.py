"""The requirement that installs exactly the azure-swarm which runs.

It is always a URL. No index has this package, so a bare name could fetch a stranger's.
"""

import hashlib
import importlib.metadata
import json
import pathlib
import re
import urllib.parse

from azure_swarm import hints, operate
from azure_swarm.scaffold import ignores

_NAME = "azure-swarm"
_EXAMPLE = "git+https://example.org/azure-swarm.git@COMMIT"


def make_requirement(given: str, folder: pathlib.Path) -> tuple[str, list[str]]:
    """Return the requirement, and warnings. `given` is a URL, a path, or empty."""
    source = re.sub(rf"^{_NAME}\s*@\s*", "", given.strip()) or _find_source()
    if source and "://" not in source and (folder / source).exists():
        source = (folder / source).resolve().as_uri()
    option = hints.current().option("PIN")
    if not re.fullmatch(r"[a-z+]+://[^\s\[\]]+", source):
        raise operate.ToolError(
            f"{option} must say where pip gets {_NAME}: a file that exists, "
            f"or a URL such as {_EXAMPLE}."
        )

    url = urllib.parse.urlsplit(source)
    user, _, host = url.netloc.rpartition("@")
    # With SSH, the user is part of the address. A query may hold a token.
    if user and url.scheme.endswith("ssh"):
        host = f"{user.partition(':')[0]}@{host}"
    fragment = url.fragment
    file = pathlib.Path(urllib.parse.unquote(url.path))
    if url.scheme == "file" and file.is_file() and not fragment:
        fragment = f"sha256={hashlib.sha256(file.read_bytes()).hexdigest()}"

    warnings = []
    if host != url.netloc or url.query:
        warnings.append(
            "requirements.txt leaves out the credentials of the URL. "
            "Give them to git or pip, for example in ~/.netrc."
        )
    if url.scheme.endswith("file"):
        warnings.append(
            f"requirements.txt installs {_NAME} from a path on this machine, which "
            "teammates and CI cannot use. Replace the path with a URL, such as "
            f"{_EXAMPLE}."
        )
    if url.scheme.endswith("+file"):
        # Debian 12's pip refuses a repository's URL without a host.
        host = host or "localhost"
    pinned = f"{url.scheme}://{host}{url.path}#{fragment}".removesuffix("#")
    return f"{_NAME} @ {pinned}", warnings


def _find_source() -> str:
    """Return the URL that this package was installed from; empty if it is unknown."""
    if hints.IS_CHECKOUT:
        root = pathlib.Path(__file__).parents[2]
        commit = ignores.ask_git(root, "--git-dir=.git", "rev-parse", "HEAD")
        return f"git+{root.as_uri()}@{commit}" if commit else root.as_uri()

    # https://packaging.python.org/specifications/direct-url-data-structure/
    text = importlib.metadata.distribution(_NAME).read_text("direct_url.json")
    origin = json.loads(text or "{}")
    url = str(origin.get("url", ""))
    if repository := origin.get("vcs_info"):
        url = f"{repository['vcs']}+{url}@{repository['commit_id']}"
    fragment = {
        "sha256": origin.get("archive_info", {}).get("hashes", {}).get("sha256"),
        "subdirectory": origin.get("subdirectory"),
    }
    parts = [f"{key}={value}" for key, value in fragment.items() if value]
    return f"{url}#{'&'.join(parts)}" if parts else url
