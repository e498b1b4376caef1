"""The networks, TLS keys and DNS records that the built-in reverse proxy requires."""

import collections
import re
from collections.abc import Collection, Sequence
from typing import TypedDict

import pulumi

from azure_swarm import compose, sites, wording
from azure_swarm.components import inputs, last_update
from azure_swarm.components.azure import dns
from azure_swarm.components.swarm import swarm_cluster
from azure_swarm.components.swarm.sites import built_in, route_changes
from azure_swarm.providers.swarm import sdk

_LETS_ENCRYPT = built_in.SiteOptions.acme_directory
# https://letsencrypt.org/docs/rate-limits/
_MOST_NEW_NAMES = 50
# Matches the registered domain, such as example.org or example.co.uk. This is an
# approximation: only the Public Suffix List has all suffixes.
_DOMAIN = re.compile(r"[^.]+\.((ac|co|com|edu|gov|net|org)\.[a-z]{2}|[^.]+)$")


class SitesArgs(TypedDict):
    """Arguments of `Sites`."""

    cluster: swarm_cluster.SwarmCluster
    """The swarm that the sites run on."""
    routes: sites.Routes
    """The proxy routes that the applications' Traefik labels define."""
    model: compose.StackSpec
    """The model of the proxy application that `built_in.read` returns for `routes`."""
    site_options: built_in.SiteOptions
    """The site settings, which select the CA and the DNS zone."""
    address: pulumi.Output[str]
    """The IP address that the sites' host names must resolve to."""


class Sites(pulumi.ComponentResource):
    """The built-in reverse proxy's networks, TLS keys and DNS records.

    A `Cluster` creates this component before any application.
    """

    routes: sites.Routes
    """The proxy routes that the applications' Traefik labels define."""
    networks: dict[str, pulumi.Output[str]]
    """The ids of the networks that applications share with the proxies, by name."""
    secrets: dict[str, pulumi.Output[str]]
    """The TLS keys and CAs with which the proxies and `certificates` authenticate each other."""
    records: list[pulumi.Resource]
    """The records in the DNS zone."""
    served: list[dict[str, str]]
    """The `url` and the `service` of each site."""

    def __init__(
        self,
        name: str,
        args: SitesArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        inputs.check(f"Sites '{name}'", SitesArgs, args)
        self.routes = args["routes"]
        names = built_in.list_dns_names(self.routes)
        super().__init__(built_in.TYPE, name, {"names": names}, opts)

        directory = args["site_options"].acme_directory
        if directory == _LETS_ENCRYPT:
            self._warn_of_rate_limit(set(self.routes.names) - _read_known_names())

        cluster = args["cluster"]
        on_swarm = cluster.make_options(self, cluster.managers)
        public = dict(args["model"].networks["public"])
        public_args: sdk.NetworkArgs = {"name": public.pop("Name"), "spec": public}
        network = sdk.Network(f"{name}_public", public_args, on_swarm)
        self.change = route_changes.RouteChange(name, cluster, args["model"])
        # Every routed service needs this ID, so no new code starts before its protection.
        self.networks = {sites.NETWORK: network.network_id.apply(self.change.protect)}

        # Treat external networks as if they were created by hand: reuse them if they exist,
        # and never delete them.
        kept = on_swarm.merge(pulumi.ResourceOptions(retain_on_delete=True))
        for key in self.routes.networks:
            external: sdk.NetworkArgs = {
                "name": key,
                "spec": {"Driver": "overlay"},
                "external": True,
            }
            network = sdk.Network(f"{name}-external_{key}", external, kept)
            self.networks[key] = network.network_id

        self.secrets = {}
        child = pulumi.ResourceOptions(parent=self)
        for service in ("proxy", "certificates"):
            key_args: sdk.ServerCertificateArgs = {"address": service}
            made = sdk.ServerCertificate(f"{name}_{service}", key_args, child)
            pair = pulumi.Output.concat(made.certificate, made.private_key)
            self.secrets[f"{service}_key"] = pair
            self.secrets[f"{service}_authority"] = made.authority

        self.records = []
        zone_id = args["site_options"].dns_zone
        # The records must be declared before an output is known.
        is_output = isinstance(zone_id, pulumi.Output)
        inside = names if is_output else dns.list_inside(str(zone_id), names)
        if inside:
            records: dns.DnsRecordsArgs = {
                "zone_id": zone_id,
                "names": inside,
                "address": args["address"],
            }
            self.records += dns.DnsRecords(f"{name}-dns", records, child).records

        others = [site for site in names if site not in inside]
        deployed = last_update.find(built_in.TYPE, name).get("names", ())
        if set(others).difference(deployed) and pulumi.runtime.is_dry_run():
            # Unlike `apply` on the output, the future resolves even if the IP address does
            # not exist yet.
            known: pulumi.Output[str | None]
            known = pulumi.Output.from_input(args["address"].future())
            known.apply(lambda to: pulumi.info(_describe_records(others, to), self))
        self.served = [
            {"url": site.url, "service": site.service} for site in self.routes.sites
        ]
        facts = {"names": names, "acmeDirectory": directory, "sites": self.served}
        self.register_outputs({**facts, "exposed": self.routes.exposed})

    def _warn_of_rate_limit(self, new_names: Collection[str]) -> None:
        domains = filter(None, map(_DOMAIN.search, sorted(new_names)))
        counts = collections.Counter(domain[0] for domain in domains)
        for domain, count in counts.items():
            if count > _MOST_NEW_NAMES:
                pulumi.warn(
                    f"{count} new names in {domain} need a certificate, "
                    f"but Let's Encrypt issues only {_MOST_NEW_NAMES} per domain at once, "
                    "and then one every 202 minutes. "
                    "Add the most important names first, "
                    f"or set another {wording.spell('acmeDirectory')}.",
                    self,
                )


def _read_known_names() -> set[str]:
    """Return the host names that already used Let's Encrypt before this update."""
    names = set()
    for state in last_update.list_states(built_in.TYPE):
        if state.get("acmeDirectory") == _LETS_ENCRYPT:
            names.update(state.get("names", ()))
    return names


def _describe_records(names: Sequence[str], address: str | None) -> str:
    """Return a message that lists the DNS records that the user must create."""
    target = address or "(the IP address that `up` prints)"
    lines = [f"  {name}.  A  {target}" for name in names]
    return "\n".join(["The sites need these DNS records:", *lines])
