"""Every Python package is pinned by hash, and the audit of packages passes only if it
has checked them.
"""

import importlib.metadata
import re
import subprocess
import sys
import tomllib

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.unit.setup import test_scripts

ROOT = test_scripts.CHECKOUT
LISTS = [
    file
    for folder in ("", "tests/", "tests/azure/", "tools/*/")
    for file in ROOT.glob(f"{folder}*requirements.in")
]


def read_pinned(file):
    """Return the requirements of a pip file by name, each with its hashes."""
    text = re.sub(r"\\\n|#.*", " ", file.read_text())
    return {
        line.split()[0].lower(): line
        for line in text.splitlines()
        if line.strip() and not line.startswith("-")
    }


@pytest.mark.parametrize("file", LISTS, ids=lambda file: str(file.relative_to(ROOT)))
def test_every_package_is_pinned_by_hash(file):
    pinned = read_pinned(file.with_suffix(".txt"))

    assert read_pinned(file).keys() <= pinned.keys(), "run `make lock`"
    assert [name for name, line in pinned.items() if "--hash=sha256:" not in line] == []


def test_the_pins_include_the_extras_that_other_packages_require():
    """Debian 12's pip would otherwise choose the newest version, which has no hash."""
    pins = [Requirement(name) for name in read_pinned(ROOT / "requirements.txt")]
    pinned = {(pin.name, frozenset(pin.extras)) for pin in pins}

    required = {
        (canonicalize_name(requirement.name), frozenset(requirement.extras))
        for pin in pins
        for package in importlib.metadata.distributions(name=pin.name)
        for requirement in map(Requirement, package.requires or ())
        if requirement.extras
        and (not requirement.marker or requirement.marker.evaluate())
    }

    assert required
    assert required <= pinned


def test_the_installed_packages_have_all_their_dependencies():
    """The set-up installs with --no-deps, so pip does not check the lock file then."""
    done = subprocess.run(
        [sys.executable, "-m", "pip", "check"], capture_output=True, text=True
    )

    assert done.returncode == 0, done.stdout


@pytest.mark.parametrize(
    ("system", "machine", "expected"),
    [
        # 48.0.1 has the last wheel for an Intel Mac. pip prefers a newer source release to it.
        ("darwin", "x86_64", ["48.0.1"]),
        ("darwin", "arm64", ["50.0.2", "51.0.0"]),
        ("linux", "x86_64", ["50.0.2", "51.0.0"]),
    ],
)
def test_each_machine_gets_a_cryptography_with_a_wheel(system, machine, expected):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    environment = {"sys_platform": system, "platform_machine": machine}

    (allowed,) = [
        requirement.specifier
        for requirement in map(Requirement, project["dependencies"])
        if requirement.name == "cryptography"
        and (not requirement.marker or requirement.marker.evaluate(environment))
    ]

    assert list(allowed.filter(["48.0.1", "49.0.0", "50.0.2", "51.0.0"])) == expected


def test_no_lock_names_a_registry():
    assert [
        file.name for file in LISTS if "://" in file.with_suffix(".txt").read_text()
    ] == []


@pytest.mark.parametrize(
    ("auditor", "status", "sentence"),
    [
        ("exit 0", 0, "requirements.txt: no known vulnerabilities\n"),
        (
            "echo pulumi; exit 1",
            1,
            "azure-swarm: requirements.txt has known vulnerabilities:\n",
        ),
        (
            "echo no such host >&2; exit 1",
            1,
            "azure-swarm: No database of vulnerabilities answered for the packages of "
            "requirements.txt, ",
        ),
    ],
)
def test_an_audit_without_an_answer_fails(auditor, status, sentence, tmp_path):
    machine = test_scripts.Machine(tmp_path)
    machine.add("go", auditor)
    judge = machine.checkout / "tools/setup/judge"
    judge.write_text(f"#!/bin/sh\necho '{machine.bin}/go'\n")

    done = machine.run("audit")

    assert done.returncode == status
    assert sentence in done.stderr
