"""Damages compose files and settings. The same seed makes the same damage."""

import random

from azure_swarm.stacks import settings
from tests import checkout
from tests.unit.compose import case_files

_PIECES = (
    *(
        "*a",
        "&a ",
        "<<: ",
        "{",
        "}",
        "[",
        "]",
        "- ",
        ": ",
        "!!int ",
        "!x ",
        "${",
        "$",
        "\0",
        '"\\0"',
        "|\n",
        "\t",
    ),
    *(
        "é",
        "?",
        "!reset ",
        "!override ",
        "extends: a\n",
        "include: [",
        "<<: {",
        "---\n",
    ),
)
_CASES = sorted(case_files.ROOT.glob("[a-qs-z]*/*.yaml"))
_BOMB = "&a [x,x,x,x,x,x,x,x,x], " + ", ".join(f"&a [{'*a,' * 9}]" for _ in range(7))
# In YAML; the quoted ones reach the program as they are.
_VALUES = (
    *(
        "100000000",
        "-1",
        "0",
        "2",
        "3",
        "1_000",
        "0777",
        "1:30",
        "1e400",
        ".inf",
        ".nan",
        "1" + "0" * 30,
        "9" * 5000,
    ),
    *(
        "0x" + "f" * 5000,
        "null",
        "true",
        "yes",
        "''",
        "x",
        "2027-11-30",
        "'[1'",
        "'{'",
        '"\\0"',
        '"a\\nb"',
        "'é\u2028'",
    ),
    *(
        "[]",
        "{}",
        "[[]]",
        "[null]",
        "[1, 2]",
        "['1', '1']",
        "{a: null}",
        "{1: 2}",
        "{manager-0: 3}",
        "0.0.0.0/0",
    ),
    *(
        "10.0.0.0/33",
        "[10.0.0.0/8]",
        "!!binary aGk=",
        "!!set {a}",
        "!!int x",
        "!!python/name:os.system",
        "*unknown",
    ),
    *(
        "&a [*a]",
        "&a {b: *a}",
        f"[{_BOMB}]",
        "[" * 3000 + "]" * 3000,
        f"'{'[' * 500}{']' * 500}'",
    ),
    *(
        f"'{'[' * 50_000}{']' * 50_000}'",
        f"'{'x' * 70_000}'",
        f"'{'9' * 5000}'",
        f"'[{'9' * 5000}]'",
    ),
    "["
    + ",".join(f"10.{index // 250}.{index % 250}.0/24" for index in range(4000))
    + "]",
    "{" + ",".join(f"worker-{index}: Standard_B2als_v2" for index in range(2000)) + "}",
)


def damage(text: str, seed: int) -> str:
    """Return a text with a few pieces lost and others inserted."""
    pick = random.Random(seed)
    for _ in range(pick.randint(1, 6)):
        start = pick.randrange(len(text) + 1)
        text = (
            text[:start]
            + pick.choice(_PIECES)
            + text[start + pick.choice((0, 0, 1, 5, 40)) :]
        )
    return text


def make_compose_file(seed: int) -> bytes:
    """Return a damaged compose file."""
    return damage(random.Random(seed).choice(_CASES).read_text(), seed).encode(
        errors="surrogateescape"
    )


def make_settings(seed: int) -> str:
    """Return a stack's settings file, with an odd value or, in every fourth file, with
    damage to its text.
    """
    pick = random.Random(seed)
    text = (
        checkout.ROOT / f"Pulumi.{pick.choice(('dev', 'test', 'prod'))}.yaml"
    ).read_text()
    if seed % 4 == 0:
        return damage(text, seed)
    key = pick.choice(settings.list_keys())
    kept = text.split(f"  azure-swarm:{key}:")[0]
    return f"{kept}  azure-swarm:{key}: {pick.choice(_VALUES)}\n"
