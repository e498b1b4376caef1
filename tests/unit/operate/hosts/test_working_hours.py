"""The workflow for working hours in docs/operations.md, with a stand-in for `az`."""

import os
import subprocess

import pytest
import yaml

from azure_swarm.components.azure import names
from tests import manual
from tests.doubles import azure_cli

WORKFLOW = yaml.safe_load(manual.read_code("docs/operations.md#working-hours", "yaml"))
JOB = WORKFLOW["jobs"]["power"]


def run_step(folder, verb, answer):
    """Run the last step as GitHub does. Return its exit code, and the calls of `az`."""
    azure_cli.write_script(
        folder, f'case "$*" in *list*) echo a; echo b;; {answer} esac'
    )
    path = f"{folder}:{os.environ['PATH']}"
    done = subprocess.run(
        ["bash", "-ec", JOB["steps"][-1]["run"]],
        env={"PATH": path, "VERB": verb},
        check=False,
    )
    return done.returncode, (folder / "az.log").read_text().splitlines()


@pytest.mark.parametrize("verb", ["start", "deallocate"])
def test_every_machine_of_the_group_of_dev_is_switched(tmp_path, verb):
    group = names.derive_group_name("notes", "dev", "net")

    code, (listing, *calls) = run_step(tmp_path, verb, "")

    assert code == 0
    assert listing.startswith(f"vm list -g {group} ")
    assert sorted(calls) == [f"vm {verb} --ids a", f"vm {verb} --ids b"]


def test_a_machine_that_does_not_start_fails_the_run_and_keeps_no_other_asleep(
    tmp_path,
):
    code, calls = run_step(tmp_path, "start", "*' a') exit 1;;")

    assert code != 0
    assert "vm start --ids b" in calls


def test_machines_start_at_the_first_of_the_two_times():
    # YAML reads the key `on` as true.
    morning, _evening = WORKFLOW[True]["schedule"]

    assert f"== '{morning['cron']}' && 'start' || 'deallocate'" in JOB["env"]["VERB"]
