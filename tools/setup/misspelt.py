"""Print a sentence about the first variable that looks like a setting of the Makefile and is none.

`python3 tools/setup/misspelt.py NAME... -- SETTING...` prints nothing for other names.
They may be meant for a program.
"""

import sys

# Too short to tell a misspelling from another word.
_SHORT = 3
# `make status` calls the hosts so.
_SYNONYMS = {"NODE": "HOST", "NODES": "HOST"}


def looks_like(name: str, setting: str) -> bool:
    """True if a name in capitals is a setting, or one with a missing, additional, wrong or swapped letter."""
    same = 0
    while same < min(len(name), len(setting)) and name[same] == setting[same]:
        same += 1
    typed = name[same:]
    right = setting[same:]
    swapped = typed[1:2] + typed[:1] + typed[2:]
    one_letter = right in (typed[1:], swapped) or right[1:] in (typed, typed[1:])
    # Hardly anybody mistypes the first letter: COST and PATCH are other words than HOST and WATCH.
    return name == setting or (one_letter and same > 0 and len(setting) > _SHORT)


def find_setting(name: str, settings: list[str]) -> str:
    """Return the setting that is probably meant, or an empty string."""
    word = name.upper()
    return _SYNONYMS.get(word) or next(
        (setting for setting in settings if looks_like(word, setting)), ""
    )


def main(arguments: list[str]) -> None:
    """Read the command line and print the sentence."""
    end = arguments.index("--")
    for name in arguments[:end]:
        setting = find_setting(name, arguments[end + 1 :])
        if setting:
            print(f"{name} is no setting here: did you mean {setting}?")
            return


if __name__ == "__main__":
    main(sys.argv[1:])
