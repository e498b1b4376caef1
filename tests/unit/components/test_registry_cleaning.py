"""When the registry that takes pushes refuses them, and deletes what no image uses any more."""

import os
import subprocess

import pytest

from azure_swarm.components.registry import distribution

# Each sleep moves the clock to the next time in the file `clock`, once the registry
# runs. The last one ends the script, as Docker does.
_STUBS = {
    "date": 'case $2 in +%V) echo 52 ;; *) head -n 1 "$FOLDER/clock" ;; esac',
    "sleep": 'until [ -e "$FOLDER/up" ]; do /bin/sleep 0.05; done\nsed -i 1d "$FOLDER/clock"\n'
    '[ -s "$FOLDER/clock" ] || kill $PPID',
    "timeout": 'shift; exec "$@"',
    "registry": 'echo "$(head -n 1 "$FOLDER/clock") $1" "$(basename "${3:-$2}")" >>"$FOLDER/log"\n'
    '[ "$1" = serve ] || exit 0\ntrap \'rm "$FOLDER/up"; kill $!; exit\' TERM\n'
    '/bin/sleep 20 & touch "$FOLDER/up"; wait',
}


def run(folder, *times):
    """Run the script through these times of day, and return what the registry was told
    to do when.
    """
    for name, text in _STUBS.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    (folder / "clock").write_text("".join(f"{time}\n" for time in times))
    environment = {"PATH": f"{folder}:{os.environ['PATH']}", "FOLDER": str(folder)}
    command = ["sh", "-euc", distribution.SERVE, "sh", "config.yml", "cleaning.yml"]
    subprocess.run(command, env=environment, check=True, timeout=30)
    assert not (folder / "up").exists()
    return (folder / "log").read_text().splitlines()


def test_pushes_are_refused_before_anything_is_deleted_and_accepted_half_an_hour_later(
    tmp_path,
):
    assert run(
        tmp_path, "70259", "70300", "70301", "70302", "70303", "70329", "70330", "10300"
    ) == [
        "70259 serve config.yml",
        "70300 serve cleaning.yml",
        "70302 garbage-collect cleaning.yml",
        "70330 serve config.yml",
    ]


@pytest.mark.parametrize("time", ["70305", "70329"])
def test_a_registry_that_starts_late_deletes_nothing_that_week(tmp_path, time):
    assert run(tmp_path, time, "70330") == [
        f"{time} serve cleaning.yml",
        "70330 serve config.yml",
    ]
