"""Changes the environment variables of this process."""

import contextlib
import os
from collections.abc import Iterator


@contextlib.contextmanager
def set_temporarily(name: str, value: str) -> Iterator[None]:
    """Give an environment variable a value inside a `with` block."""
    before = os.environ.get(name)
    os.environ[name] = value
    try:
        yield
    finally:
        del os.environ[name]
        if before is not None:
            os.environ[name] = before
