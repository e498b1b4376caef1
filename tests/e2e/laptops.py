"""Runs the program of a release with its own sandbox, and then that of this checkout."""

import shlex
import shutil

from tests import checkout
from tests.e2e import environment
from tests.e2e.environment import Environment
from tests.upgrade import releases


class AnyRelease(Environment):
    """An environment whose checkout may be a release before 0.6.0, which has no `./azure-swarm`."""

    @property
    def _is_older(self):
        return not (self.folder / environment.COMMAND).exists()

    @property
    def _sandbox(self):
        return ["sandbox/run"] if self._is_older else super()._sandbox

    def read_releases(self):
        """Return the release history."""
        if self._is_older:
            return self._read(self._call_make("releases", "JSON=1"))
        return self.run_json("releases")

    def roll_back(self):
        """Return to the previous release with the command of a release before 0.6.0."""
        self._run(self._call_make("rollback", "YES=1"), check=True)


class Laptop:
    """A folder with the program of a release.

    Applications, settings and the sandbox's state belong to its user.
    """

    def __init__(self, release, folder, prefix, stack):
        self.release = release
        self._files = folder / "checkout"
        self.examples = folder / "examples"
        releases.unpack_files(release, folder / "release")
        shutil.move(folder / "release/examples", self.examples)
        environment.check_health_seldom(self.examples / "shop")
        self._program = folder / "release"
        # It gets the packages of this checkout, which other tests are using meanwhile.
        (self._program / "tools/setup/venv").write_text("#!/bin/sh\n")
        # It gets its Pulumi too, since another build would take minutes.
        toolchain = shlex.quote(str(environment.CHECKOUT / "tools/setup/toolchain"))
        script = f'#!/bin/sh\nexec {toolchain} "$@"\n'
        (self._program / "tools/setup/toolchain").write_text(script)
        self.env = AnyRelease(self._files, folder / "sandbox", prefix, stack)

    def check_out(self, *, release):
        """Change to the program of the release, or to that of this checkout."""
        settings = self._files / f"Pulumi.{self.env.stack}.yaml"
        kept = (
            settings.read_text()
            if settings.exists()
            else (self._program / settings.name).read_text()
        )
        shutil.rmtree(self._files, ignore_errors=True)
        if release:
            shutil.copytree(self._program, self._files, symlinks=True)
        else:
            checkout.copy(self._files)
            shutil.rmtree(self._files / "examples")
        shutil.copytree(self.examples, self._files / "examples", symlinks=True)
        (self._files / ".venv").symlink_to(environment.CHECKOUT / ".venv")
        settings.write_text(kept)
