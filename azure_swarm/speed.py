"""Shortens every run of a program. tests/bench/README.md has what each step saves."""

import atexit
import gc
import importlib
import importlib.metadata
import importlib.util
import os
import re
import types
from typing import Any

import pulumi
from pulumi.runtime import resource, rpc_manager

from azure_swarm import plugins

_DEBUG = "AZURE_SWARM_SDK_DEBUG"
_SDK = "pulumi_azure_native"
_SERVICES = ("authorization", "compute", "containerregistry", "network", "resources")
# Where PublicIPAddress has the underscores of its module, public_ip_address.
_NEXT_WORD = re.compile(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")


def tune() -> None:
    """Make a program on Azure faster. Call this before importing the components.

    With mocks it does nothing, since their process goes on after the program.
    """
    if not plugins.is_run_by_pulumi():
        return

    plugins.start(azure_native=importlib.metadata.version(_SDK), swarm="")
    tune_process()


def tune_process() -> None:
    """Speed up a process that declares the resources of one run, and then ends."""
    # A run keeps nearly all that it makes, so the search for garbage finds little.
    gc.disable()
    # Python would search once more when it exits.
    atexit.register(gc.freeze)

    if not os.environ.get(_DEBUG):
        _drop_debug_lines()
    for service in _SERVICES:
        _load_on_demand(service)


def _drop_debug_lines() -> None:
    """Stop the debug lines that Pulumi's SDK sends about each resource.

    Each one is a blocking call to the engine, which drops it without `--debug`. The
    program's own debug lines stay.
    """
    quiet = types.SimpleNamespace(**vars(pulumi.log))
    quiet.debug = lambda *_args, **_options: None
    for module in (resource, rpc_manager):
        vars(module)["log"] = quiet


def _load_on_demand(service: str) -> None:
    """Let a service of azure-native import the module of a resource on its first use.

    It would import all at once: `network` has three hundred. Any name but that of a
    resource's class still does that, so the service offers what it always does.
    """
    sdk = importlib.import_module(_SDK)
    # The program may have imported the SDK's lazy module already, so keep that object.
    package: types.ModuleType = vars(sdk)[service]
    if type(package) is types.ModuleType:
        # The service is fully loaded.
        return
    spec = package.__spec__
    assert spec is not None
    package.__class__ = types.ModuleType

    def find(name: str) -> Any:
        if name == "outputs":
            return importlib.import_module(f"{spec.name}.outputs")
        module = f"{spec.name}.{_NEXT_WORD.sub('_', name).lower()}"
        if name[:1].isupper() and importlib.util.find_spec(module):
            offered = vars(importlib.import_module(module))
            if name in offered:
                return offered[name]

        del package.__getattr__
        assert spec.loader is not None
        spec.loader.exec_module(package)
        return getattr(package, name)

    vars(package)["__getattr__"] = find
