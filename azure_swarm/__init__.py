"""Virtual machines, a Docker swarm, a private registry and its containers, with Pulumi.

A program begins with `from azure_swarm import Cluster`. Each name here loads its module
when it is first used, so that `azure_swarm.compose` starts without Pulumi.
"""

import importlib
import sys
from typing import TYPE_CHECKING

# pip checks this for the wheel, but a clone may still have its old virtual environment.
if sys.version_info < (3, 15):
    raise ImportError(
        f"azure-swarm needs Python 3.15 or newer; {sys.executable} is "
        f"{sys.version.split()[0]}. In a clone or a fork, run 'make setup'."
    )

__version__ = "0.6.0"

__all__ = [
    "AccessOptions",
    "Cluster",
    "ClusterArgs",
    "ClusterNetwork",
    "ComponentError",
    "ComposeStack",
    "ContainerHost",
    "ExistingHost",
    "ExistingRegistry",
    "HostOptions",
    "HostPlan",
    "Ingress",
    "NetworkOptions",
    "PrivateRegistry",
    "RegistryOptions",
    "SiteOptions",
    "SshAccess",
    "SwarmCluster",
    "VolumeDisk",
    "add_tags",
    "make_plan",
    "make_tagger",
    "read_compose_files",
]

_MODULES = {
    "AccessOptions": ".components.options",
    "Cluster": ".components.cluster",
    "ClusterArgs": ".components.cluster",
    "ClusterNetwork": ".components.network.network",
    "ComponentError": ".components.inputs",
    "ComposeStack": ".components.swarm.compose_stack",
    "ContainerHost": ".components.host.container_host",
    "ExistingHost": ".components.swarm.swarm_cluster",
    "ExistingRegistry": ".components.registry.existing_registry",
    "HostOptions": ".components.options",
    "HostPlan": ".components.host.plans",
    "Ingress": ".components.network.ingress",
    "NetworkOptions": ".components.options",
    "PrivateRegistry": ".components.registry.private_registry",
    "RegistryOptions": ".components.registry.private_registry",
    "SiteOptions": ".components.swarm.sites.built_in",
    "SshAccess": ".ssh",
    "SwarmCluster": ".components.swarm.swarm_cluster",
    "VolumeDisk": ".components.swarm.volume_disk",
    "add_tags": ".transformations",
    "make_plan": ".components.host.plans",
    "make_tagger": ".transformations",
    "read_compose_files": ".components.swarm.compose_stack",
}

if TYPE_CHECKING:
    from azure_swarm.components.cluster import Cluster, ClusterArgs
    from azure_swarm.components.host.container_host import ContainerHost
    from azure_swarm.components.host.plans import HostPlan, make_plan
    from azure_swarm.components.inputs import ComponentError
    from azure_swarm.components.network.ingress import Ingress
    from azure_swarm.components.network.network import ClusterNetwork
    from azure_swarm.components.options import (
        AccessOptions,
        HostOptions,
        NetworkOptions,
    )
    from azure_swarm.components.registry.existing_registry import ExistingRegistry
    from azure_swarm.components.registry.private_registry import (
        PrivateRegistry,
        RegistryOptions,
    )
    from azure_swarm.components.swarm.compose_stack import (
        ComposeStack,
        read_compose_files,
    )
    from azure_swarm.components.swarm.sites.built_in import SiteOptions
    from azure_swarm.components.swarm.swarm_cluster import ExistingHost, SwarmCluster
    from azure_swarm.components.swarm.volume_disk import VolumeDisk
    from azure_swarm.ssh import SshAccess
    from azure_swarm.transformations import add_tags, make_tagger
else:
    # A type checker that saw this function would accept every misspelt name.
    def __getattr__(name: str) -> object:
        if name not in _MODULES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        try:
            module = importlib.import_module(_MODULES[name], __name__)
        except ModuleNotFoundError as error:
            if error.name != "pulumi_azure_native":
                raise
            raise ImportError(
                f"{name} needs Azure's SDK: uninstall azure-swarm-core, "
                "then install azure-swarm."
            ) from None
        return getattr(module, name)


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
