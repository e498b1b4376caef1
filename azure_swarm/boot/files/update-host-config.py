"""Gives a running host the user's files and packages, as cloud-init gives them to a new one.

The update comes on standard input, since it may be secret. The argument is a folder:
`written.json` has a digest of each file that was written, and `originals` what was there
before. A file whose digest is the same stays as it is, with the edits of `runcmd`.
"""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import sys

FOLDER = pathlib.Path(sys.argv[1])
WRITTEN = FOLDER / "written.json"
APT = ["apt-get", "-qq", "-y", "-oAcquire::Retries=5", "-oDPkg::Lock::Timeout=300"]
# A package that conflicts with another must not take the engine or the clock away.
INSTALL = ["install", "--no-remove", "--allow-downgrades", "-oDpkg::Options::=--force-confold"]


def save(written):
    new = WRITTEN.with_suffix(".new")
    new.write_text(json.dumps(written))
    new.replace(WRITTEN)


def get_original(path):
    return FOLDER / "originals" / path.lstrip("/")


def take_out(path):
    original = get_original(path)
    if original.is_file():
        copy(original, path)
        print(f"restored {path}")
    elif subprocess.run(["dpkg-query", "--search", path], capture_output=True).returncode == 0:
        print(f"left {path} as it is, since a package needs it")
    else:
        pathlib.Path(path).unlink(missing_ok=True)
        print(f"removed {path}")


def copy(source, target):
    status = os.stat(source)
    os.makedirs(os.path.dirname(target), exist_ok=True)
    shutil.copyfile(source, target)
    os.chown(target, status.st_uid, status.st_gid)
    shutil.copymode(source, target)


def write(file, written):
    path = file["path"]
    if written.get(path) == file["digest"]:
        return
    if path not in written and os.path.isfile(path):
        copy(path, get_original(path))
    # If this run fails, the next one writes the file again or takes it out.
    written[path] = ""
    save(written)

    owner = file["owner"].split(":")
    for folder in reversed(pathlib.Path(path).parents):
        if not folder.exists():
            folder.mkdir()
            shutil.chown(folder, *owner)
    # Into the same file, as cloud-init does: a container that mounts it would not see a new one.
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as opened:
        shutil.chown(path, *owner)
        os.chmod(path, 0o600)
        opened.write(base64.b64decode(file["data"]))
        opened.truncate()
    os.chmod(path, int(file["permissions"], 8))

    written[path] = file["digest"]
    save(written)
    print(f"wrote {path}")


def is_installed(package):
    name, _, version = package.partition("=")
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Status} ${Version}", name.partition("/")[0]]
    status, _, found = subprocess.run(query, capture_output=True, text=True).stdout.partition(" ")
    return status == "installed" and version in ("", found)


def install(packages):
    missing = [package for package in packages if not is_installed(package)]
    if not missing:
        return
    # Ubuntu's needrestart would restart the engine after a new library.
    os.environ.update(DEBIAN_FRONTEND="noninteractive", NEEDRESTART_SUSPEND="1")
    for arguments in (["update"], [*INSTALL, *missing]):
        done = subprocess.run([*APT, *arguments], stdout=subprocess.DEVNULL)
        if done.returncode != 0:
            sys.exit(f"apt-get cannot install {', '.join(missing)} of hostConfig.")
    print(f"installed {', '.join(missing)}")


def update(files, packages):
    os.umask(0o022)
    FOLDER.mkdir(mode=0o700, parents=True, exist_ok=True)
    written = json.loads(WRITTEN.read_text()) if WRITTEN.exists() else {}
    before = dict(written)

    for path in sorted(written.keys() - {file["path"] for file in files}):
        take_out(path)
        del written[path]
        save(written)
        if get_original(path).is_file():
            get_original(path).unlink()
    for file in files:
        if not file["defer"]:
            write(file, written)
    install(packages)
    for file in files:
        write(file, written)

    if any("/systemd/" in path for path, _ in before.items() ^ written.items()):
        subprocess.run(["systemctl", "daemon-reload"], check=True)


try:
    update(**json.load(sys.stdin))
except (OSError, LookupError) as error:
    sys.exit(f"A file of hostConfig cannot be written: {error}.")
