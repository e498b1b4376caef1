"""Finds the state backend of a project on Azure, and records it in Pulumi.yaml."""

import json
import os
import pathlib
import re
import urllib.parse

from azure_swarm import user_files, yaml_edits
from azure_swarm.operate import projects, terminal

VARIABLE = "PULUMI_BACKEND_URL"
ADVICE = (
    f"If its state is in another backend, set backend.url in {projects.FILE} "
    f"and unset {VARIABLE}."
)
_SHARED_SCHEMES = ("azblob", "gs", "https", "s3")
_SELF_MANAGED_SCHEMES = ("azblob", "file", "gs", "s3")
# Any other parameter may be a credential, or name something on one machine.
_PUBLIC_PARAMETERS = ("awssdk", "metadata", "region", "storage_account")
_LOOPBACK = re.compile(r"(.*\.)?localhost|127\..*|::1")


def describe(project: projects.Project) -> str:
    """Name the backend in use and what selects it, without credentials."""
    url, source = _find(project)
    if not url:
        return "Pulumi's default backend"
    description = f"the backend {_redact(url)} (from {source}"
    recorded = _read_recorded(project)
    if recorded not in ("", url):
        description += f", which overrides {_redact(recorded)} in {projects.FILE}"
    return f"{description})"


def record(project: projects.Project) -> None:
    """Write the backend into a Pulumi.yaml that has none, if every clone can use it."""
    url = find_url(project)
    # Nobody commits what a CI job writes.
    if "backend" in project.description or os.environ.get("CI"):
        return
    account = os.environ.get("AZURE_STORAGE_ACCOUNT")
    if account and url.startswith("azblob://") and "?" not in url:
        url += f"?storage_account={account}"
    if _is_shareable(url):
        write(project, url)


def write(project: projects.Project, url: str) -> None:
    """Name a backend in Pulumi.yaml, in place of any other."""
    if _read_recorded(project) == url:
        return

    def add_backend(text: str) -> str:
        document = yaml_edits.Document(text)
        values = {**document.values, ("backend", "url"): json.dumps(url)}
        return document.replace(values)

    user_files.edit_text(project.folder / projects.FILE, add_backend)
    terminal.log(
        f"{projects.FILE} now names the backend {url} for all stacks on Azure. "
        "Commit the file, so that every clone finds the state."
    )


def find_url(project: projects.Project) -> str:
    """Return the URL of the backend in use; empty if the user has not chosen one."""
    url, _ = _find(project)
    return url


def is_self_managed(project: projects.Project) -> bool:
    """True if the state is known to be outside Pulumi Cloud."""
    return find_url(project).partition("://")[0] in _SELF_MANAGED_SCHEMES


def _find(project: projects.Project) -> tuple[str, str]:
    """Return the backend's URL and its source, in Pulumi's order of precedence."""
    if url := os.environ.get(VARIABLE):
        return url, VARIABLE
    if url := _read_recorded(project):
        return url, projects.FILE
    return _read_login(), "'pulumi login'"


def _read_recorded(project: projects.Project) -> str:
    backend = project.description.get("backend")
    return str(backend.get("url") or "") if isinstance(backend, dict) else ""


def _read_login() -> str:
    # For Pulumi Cloud, `pulumi whoami` prints the user's web page instead of this URL.
    home = os.environ.get("PULUMI_HOME") or "~/.pulumi"
    folder = pathlib.Path(os.environ.get("PULUMI_CREDENTIALS_PATH") or home)
    try:
        logins = json.loads((folder.expanduser() / "credentials.json").read_bytes())
    except OSError, ValueError:
        return ""
    return str(logins.get("current") or "")


def _is_shareable(url: str) -> bool:
    parts = urllib.parse.urlsplit(url)
    is_local = _LOOPBACK.fullmatch(parts.hostname or "")
    return parts.scheme in _SHARED_SCHEMES and not is_local and url == _redact(url)


def _redact(url: str) -> str:
    address, _, query = url.partition("?")
    address = re.sub(r"://[^/]*@", "://", address)
    public = [
        parameter
        for parameter in query.split("&")
        if parameter.partition("=")[0] in _PUBLIC_PARAMETERS
    ]
    return f"{address}?{'&'.join(public)}" if public else address
