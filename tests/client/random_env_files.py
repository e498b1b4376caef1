"""Makes random `.env` files from a seed: valid lines, and damaged ones in every fourth file."""

import random

_NAMES = (
    "A",
    "B",
    "SET",
    "under_score",
    "a.b-c",
    "C1",
    "export D",
    "export  E",
    "\tF",
    "G[0]",
    "é",
)
_SIGNS = ("=", "=", "=", " = ", ":", ": ", "=\t")
_ENDS = (
    "\n",
    "\n",
    "\n",
    "\r\n",
    "\n\n",
    " \n",
    " # comment\n",
    "#not\n",
    "\n  # comment\n",
    "\t#tab\n",
)
_PARTS = (
    *(
        "text",
        "a b",
        "\\'",
        '\\"',
        "\\n",
        "\\t",
        "\\\\",
        "\\$",
        "$$",
        "$A",
        "${B}",
        "${UNSET}",
        "${UNSET:-d}",
        "${SET:+x}",
    ),
    *(
        "${A-${B}}",
        "#",
        " #",
        "=",
        ":",
        " ",
        "\t",
        "\u00a0",
        "é",
        "\\x41",
        "\\101",
        "\\0101",
        "\\u00e9",
        "{",
        "}",
    ),
)
_DAMAGE = (
    "$",
    "${",
    "'",
    '"',
    "=",
    "\n=x\n",
    "A B=c\n",
    "!x=1\n",
    "export\n",
    "\n'q'=1\n",
    "${1}",
    "${SET?no}",
    "\ufeff",
    "\0",
)


def make_env_file(seed: int) -> str:
    """Return the text of a file."""
    pick = random.Random(seed)
    text = "".join(_make_line(pick) for _ in range(pick.randint(1, 5)))
    if seed % 4 == 0:
        place = pick.randrange(len(text) + 1)
        text = text[:place] + pick.choice(_DAMAGE) + text[place:]
    return text.removesuffix("\n") if seed % 5 == 0 else text


def _make_line(pick: random.Random) -> str:
    name = pick.choice(_NAMES)
    if pick.random() < 0.1:
        return f"{name}{pick.choice(_ENDS)}"
    quote = pick.choice(("", "", "'", '"', '"'))
    value = "".join(pick.choice(_PARTS) for _ in range(pick.randint(0, 4)))
    if quote:
        value = f"{quote}{value}{pick.choice(('', chr(10)))}{quote}"
    return f"{name}{pick.choice(_SIGNS)}{value}{pick.choice(_ENDS)}"
