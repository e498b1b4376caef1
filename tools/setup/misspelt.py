"""Point out the first variable that is a misspelt setting of the Makefile.

`python3 tools/setup/misspelt.py NAME... -- SETTING...` prints nothing for other names.
They may be meant for a program.
"""

import sys

# In a setting this short, a misspelling cannot be told from another word.
_SHORT = 3
# `make status` calls the hosts nodes.
_SYNONYMS = {"NODE": "HOST", "NODES": "HOST"}


def looks_like(name: str, setting: str) -> bool:
    """True if a name in capitals is the setting, or differs from it by one typo.

    A typo is a missing, additional, wrong or swapped letter.
    """
    if name == setting:
        return True

    # Compare only what follows the common beginning.
    shorter = min(len(name), len(setting))
    same = 0
    while same < shorter and name[same] == setting[same]:
        same += 1
    typed = name[same:]
    right = setting[same:]

    missing = typed == right[1:]
    additional = typed[1:] == right
    wrong = typed[1:] == right[1:]
    swapped = typed[1:2] + typed[:1] + typed[2:] == right
    is_typo = missing or additional or wrong or swapped

    # Hardly anybody mistypes the first letter: COST and PATCH are other words than HOST
    # and WATCH.
    return is_typo and same > 0 and len(setting) > _SHORT


def find_setting(name: str, settings: list[str]) -> str:
    """Return the setting that is probably meant, or an empty string."""
    word = name.upper()
    if word in _SYNONYMS:
        return _SYNONYMS[word]
    for setting in settings:
        if looks_like(word, setting):
            return setting
    return ""


def main(arguments: list[str]) -> None:
    """Read the command line and print the sentence."""
    end = arguments.index("--")
    names = arguments[:end]
    settings = arguments[end + 1 :]
    for name in names:
        setting = find_setting(name, settings)
        if setting:
            print(f"{name} is not a known variable: did you mean {setting}?")
            return


if __name__ == "__main__":
    main(sys.argv[1:])
