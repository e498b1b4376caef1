"""Where a stack runs."""

import enum

__all__ = ["Cloud"]


class Cloud(enum.StrEnum):
    """The values of CLOUD.

    In the sandbox, commands ask no questions, since nothing there is worth protecting.
    On Azure they show what they would change, and ask.
    """

    SANDBOX = "sandbox"
    AZURE = "azure"
