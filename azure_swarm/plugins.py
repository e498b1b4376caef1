"""Lets Pulumi find the swarm provider, and starts plugins while the program loads.

`python -m azure_swarm.plugins` is for a machine that only refreshes or destroys, and so
never runs a program.
"""

import contextlib
import functools
import os
import pathlib
import shlex
import sys
import threading

from pulumi.runtime import settings
from pulumi.runtime.proto import resource_pb2, resource_pb2_grpc

__all__ = ["install", "is_run_by_pulumi", "provide", "start"]

_PACKAGE = pathlib.Path(__file__).parent
# Resources ask for no version, so every program uses this one folder and brings the
# provider that it was written for.
_PLUGIN = "plugins/resource-swarm-v0.0.0/pulumi-resource-swarm"
_SCRIPT = (
    "#!/bin/sh\n"
    "# The swarm provider of the program that ran last. azure-swarm writes this file, "
    "since Pulumi does not look for plugins\n"
    "# in virtual environments.\n"
    '{search}PATH={folder}:$PATH exec {python} -P -m azure_swarm.providers.swarm.plugin "$@"\n'
)


def is_run_by_pulumi() -> bool:
    """True if Pulumi runs this program; False for mocks, as in unit tests."""
    return isinstance(settings.get_monitor(), resource_pb2_grpc.ResourceMonitorStub)


@functools.cache
def provide() -> None:
    """Install the swarm provider if Pulumi runs this program.

    A checkout, where the components are a link, installs nothing: its Pulumi.yaml has
    the provider's path.
    """
    if not _is_checkout() and is_run_by_pulumi():
        install()


def _is_checkout() -> bool:
    return (_PACKAGE / "components").is_symlink()


def install() -> None:
    """Write the provider's script to where Pulumi looks for plugins.

    The script starts the provider with this Python.
    """
    # Find Pulumi's own folder, as sdk/go/common/util/pulumihome does.
    if chosen := os.environ.get("PULUMI_HOME"):
        pulumi_home = pathlib.Path(chosen)
    else:
        # Pulumi takes the user's home from the list of users, and not from HOME.
        try:
            import pwd

            user = pwd.getpwuid(os.getuid())
            home = pathlib.Path(user.pw_dir)
        except (ImportError, KeyError):
            # This is Windows, or the user is not in the list.
            home = pathlib.Path.home()
        pulumi_home = home / ".pulumi"

    path = pulumi_home / _PLUGIN
    folder = pathlib.Path(sys.executable).parent
    # No Python has a checkout among its packages.
    search = (
        f"PYTHONPATH={shlex.quote(str(_PACKAGE.parent))} " if _is_checkout() else ""
    )
    script = _SCRIPT.format(
        search=search,
        folder=shlex.quote(str(folder)),
        python=shlex.quote(sys.executable),
    )
    if path.exists() and path.read_text(encoding="utf-8") == script:
        return

    path.parent.mkdir(parents=True, exist_ok=True)
    # Replace it in one step, since Pulumi may be starting it for another program.
    temporary = path.with_suffix(f".{os.getpid()}")
    temporary.write_text(script, encoding="utf-8")
    temporary.chmod(0o755)
    temporary.replace(path)


def start(**versions: str) -> None:
    """Start the default providers of some packages in the background.

    Pass the version of each package's SDK. Otherwise Pulumi starts the providers one
    after the other when it meets their first resources, and does nothing meanwhile.
    """
    monitor = settings.get_monitor()
    assert monitor is not None

    def ask() -> None:
        for package, version in versions.items():
            name = package.replace("_", "-")
            # No provider has this function, but Pulumi starts the provider to find out.
            # Whatever else fails here fails again, with its message, at the first
            # resource.
            with contextlib.suppress(Exception):
                request = resource_pb2.ResourceInvokeRequest(
                    tok=f"{name}:index:none",
                    version=version,
                )
                monitor.Invoke(request)

    threading.Thread(target=ask, daemon=True).start()


if __name__ == "__main__":
    install()
