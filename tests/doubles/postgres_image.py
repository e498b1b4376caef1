"""The official PostgreSQL image in memory: its configuration, and when its server starts."""

import re

HOME = "/var/lib/postgresql"


def make_config(version):
    """Return the configuration of an image such as `postgres:17.6`; empty for other images.

    `postgres:latest=18` is a tag that points to version 18.
    """
    match = re.match(r"postgres:(?:latest=)?(\d+)", version)
    if not match:
        return {}
    is_recent = int(match[1]) >= 18
    directory = f"{HOME}/{match[1]}/docker" if is_recent else f"{HOME}/data"
    return {
        "Env": [f"PG_MAJOR={match[1]}", f"PGDATA={directory}"],
        "Entrypoint": ["docker-entrypoint.sh"],
        "Cmd": ["postgres"],
    }


def start(config, spec, mounts):
    """Initialize a container's data directory if it is new. Return False if the server exits."""
    if spec.get("Command") or (spec.get("Args") or config["Cmd"])[0] != "postgres":
        return True
    entries = [*config["Env"], *spec.get("Env", ())]
    variables = dict(entry.partition("=")[::2] for entry in entries)
    major = variables["PG_MAJOR"]
    directory = variables["PGDATA"]
    outer = [one for one in mounts if f"{directory}/".startswith(f"{one.target}/")]
    mount = max(outer, key=lambda one: len(one.target), default=None)
    folder = mount and mount.folder.create(directory.removeprefix(mount.target))
    if folder and folder.pg_version:
        return folder.pg_version == major

    if directory == f"{HOME}/{major}/docker":
        has_old_mount = any(one.target == f"{HOME}/data" for one in mounts)
        if has_old_mount or (mount and mount.folder.list_pg_versions()):
            return False
    if folder:
        folder.pg_version = major
    return True
