"""Chooses the Azure region of a network whose program does not name one."""

import dataclasses
from collections.abc import Iterator

import pulumi
import pulumi_azure_native as azure_native

from azure_swarm import wording
from azure_swarm.arm import regions
from azure_swarm.components import inputs, last_update, options
from azure_swarm.components.azure import resources
from azure_swarm.components.network import fixed

_SECURITY_GROUP = "azure-native:network:NetworkSecurityGroup"


def fill_in(name: str, network: options.NetworkOptions) -> options.NetworkOptions:
    """Return the options of the network `name`, with its region if they do not name one.

    A deployed network keeps its region, so the result depends on the previous state.
    """
    if not isinstance(network.location, options.UnnamedRegion):
        return network
    region = _find_deployed(name) or _read_configured() or regions.DEFAULT
    return dataclasses.replace(network, location=options.UnnamedRegion(region))


def warn_of_difference(name: str, network: options.NetworkOptions) -> None:
    """Warn if the region that `fill_in` has chosen is not that of `azure-native:location`."""
    region = network.location
    configured = _read_configured()
    if isinstance(region, options.UnnamedRegion) and configured not in ("", region):
        _warn(name, region, configured, "azure-native:location")


def compare_with_provider(
    name: str,
    network: options.NetworkOptions,
    opts: pulumi.ResourceOptions | None,
) -> None:
    """Refuse a region that `fill_in` has chosen if an explicit provider has another region.

    The provider's region is an output, so it is known too late to become the default. A
    deployed network causes only a warning.
    """
    region = network.location
    provider = resources.find_provider("azure-native", opts or pulumi.ResourceOptions())
    location = getattr(provider, "location", None)
    if location is None or not isinstance(region, options.UnnamedRegion):
        return
    is_deployed = bool(_find_deployed(name))

    def list_conflicts(known: str | None) -> Iterator[inputs.Conflict]:
        wanted = regions.normalize(known)
        if wanted in ("", region):
            return
        if is_deployed:
            _warn(name, region, wanted, "its provider")
            return
        expected = (
            f"set, because the region cannot change later, and the default {region} "
            f"is not the provider's region {wanted!r}"
        )
        yield inputs.Conflict("location", expected, None)

    inputs.refuse_when_known(f"ClusterNetwork '{name}'", location, list_conflicts)


def _warn(name: str, region: str, configured: str, origin: str) -> None:
    """Warn that a deployed network is not in the region that `origin` has configured."""
    edit = wording.find_edit("location", region) or f"set 'location: {region}'"
    pulumi.warn(
        f"Network '{name}' uses the region {region} instead of {configured} from "
        f"{origin}, because it is deployed there. "
        f"To use {region} without this warning, {edit}."
    )


def _read_configured() -> str:
    return regions.normalize(azure_native.config.location)


def _find_deployed(name: str) -> str:
    """Return the region in which the network has resources, or an empty string."""
    # The network itself has no outputs yet if its first update was interrupted.
    group = last_update.find(_SECURITY_GROUP, f"{name}-nsg")
    region = (group or last_update.find(fixed.NETWORK, name)).get("location")
    used = fixed.list_used_regions() or ()
    return str(region) if region in used else ""
