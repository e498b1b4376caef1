"""An image with a real PostgreSQL 17, for machines that cannot pull the official one."""

import contextlib
import pathlib
import shutil

from tests import judges
from tests.e2e import environment

DATA = "/var/lib/postgresql/data"
_FILES = pathlib.Path(__file__).parents[1] / "installed"


@contextlib.contextmanager
def build_image(name, context):
    """Build the image in an empty folder, and delete it at the end."""
    prefix = judges.find_program("postgres-17")
    unused = shutil.ignore_patterns("include", "*.a", "man", "doc")
    shutil.copytree(prefix, context / "packages", symlinks=True, ignore=unused)
    shutil.copy(_FILES / "postgres/Dockerfile", context)
    shutil.copy(_FILES / "gallery/db/entrypoint", context)
    values = {"PREFIX": prefix, "MAJOR": 17, "DIRECTORY": DATA, "VOLUME": DATA}
    flags = [f"--build-arg={key}={value}" for key, value in values.items()]
    environment.docker("build", f"--tag={name}", *flags, str(context))
    try:
        yield name
    finally:
        environment.docker("rmi", name)
