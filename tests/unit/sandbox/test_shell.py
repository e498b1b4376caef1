"""The shell that `azure-swarm sandbox` opens without a command, with a stand-in for `pulumi`."""

import os
import pathlib
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).parents[3]


@pytest.mark.parametrize(
    ("selected", "commands"), [(0, []), (1, ["stack select --create dev"])]
)
def test_the_users_own_settings_keep_neither_path_nor_prompt(
    tmp_path, selected, commands
):
    (tmp_path / ".bashrc").write_text(
        "PATH=/mine:$PATH PS1='mine$ '; alias hello='echo hi'\n"
    )
    program = tmp_path / "bin/pulumi"
    program.parent.mkdir()
    program.write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/commands\nexit {selected}\n')
    program.chmod(0o755)
    variables = {
        "HOME": str(tmp_path),
        "PATH": f"{program.parent}:{os.environ['PATH']}",
        "SANDBOX_PROJECT": str(ROOT),
    }

    shell = subprocess.run(
        ["bash", "--rcfile", "azure_swarm/sandbox/shell.bash", "-i"],
        input='echo "$PATH"; echo "$PS1"; hello\n',
        capture_output=True,
        text=True,
        cwd=ROOT,
        env=variables,
        check=True,
    )

    assert shell.stdout.splitlines() == [variables["PATH"], "(sandbox) mine$ ", "hi"]
    assert (tmp_path / "commands").read_text().splitlines() == [
        "stack --show-name",
        *commands,
    ]


@pytest.mark.parametrize("command", [[], ["bash"]])
def test_a_shell_reads_the_users_files_before_the_sandboxs(tmp_path, command):
    shell = tmp_path / "bin/bash"
    shell.parent.mkdir()
    shell.write_text('#!/bin/sh\necho "$@"\n')
    shell.chmod(0o755)
    # The sandbox puts the folder of a pulumi with its language host before the others.
    for name in ("pulumi", "pulumi-language-python"):
        (shell.parent / name).symlink_to("bash")
    # The python3 of a version manager is a script for bash.
    (shell.parent / "python3").symlink_to(os.path.realpath(sys.executable))
    variables = {
        "HOME": str(tmp_path),
        "PATH": f"{shell.parent}:{os.environ['PATH']}",
        "SANDBOX_HOME": str(tmp_path),
        # This sandbox needs no images.
        "SANDBOX_RECORD_ONLY": "1",
        "DOCKER_HOST": "none",
    }

    done = subprocess.run(
        ["./azure-swarm", "sandbox", *command],
        cwd=ROOT,
        env=variables,
        capture_output=True,
        text=True,
    )

    assert done.stdout == f"--rcfile {ROOT}/azure_swarm/sandbox/shell.bash\n"
