"""The built-in reverse proxy: Traefik on every host, and one Caddy for TLS certificates."""

import contextlib
import copy
import dataclasses
import functools
import ipaddress
import json
import os
import pathlib
import re
from collections.abc import Collection, Iterator, Mapping
from typing import Annotated, Any

import pulumi
import yaml

from azure_swarm import compose, sites
from azure_swarm.components import inputs, last_update, notes, validators
from azure_swarm.components.azure import dns
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.sites import request_log
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.compose import scalars
from azure_swarm.sites import rules

TYPE = "azure-swarm:components:Sites"
VOLUME = f"{sites.APPLICATION}_certificates"
_FILES = pathlib.Path(__file__).resolve().with_name("files")
# The sandbox sets these environment variables to its test CA. They override the settings.
_SANDBOX_DIRECTORY = "AZURE_SWARM_ACME_DIRECTORY"
_SANDBOX_AUTHORITY = "AZURE_SWARM_ACME_AUTHORITY"
_DIRECTORY = validators.matches(
    r"https://[\w.:-]{1,100}/[\w./~-]{0,100}",
    "the URL of an ACME directory, such as 'https://ca.example.org/acme/directory'",
)
# The routes use options that Traefik has since 3.7.
_VERSION = validators.matches(
    r"3\.([7-9]|[1-9][0-9])\.[0-9]+",
    "a version of Traefik 3 from 3.7.0 on, such as '3.7.20'",
)
_DAY = 86_400


def _check_proxy_network(prefix: str) -> str | None:
    """Return None for a valid IPv4 or IPv6 CIDR range; otherwise describe the expected value.

    A /0 range is rejected, because trusting it would let any client spoof its IP address.
    """
    with contextlib.suppress(ValueError):
        is_cidr = re.fullmatch(r"[0-9a-fA-F.:]+/[1-9][0-9]*", prefix)
        if is_cidr and ipaddress.ip_network(prefix):
            return None
    return (
        "a network such as '198.51.100.0/24' or '2001:db8::/32', not the whole internet"
    )


@dataclasses.dataclass(frozen=True, kw_only=True)
class SiteOptions(inputs.Options):
    """Settings for serving services with Traefik labels under their host names, with HTTPS."""

    sites: bool = False
    """Whether a built-in reverse proxy serves the services that have Traefik labels.

    They are served under their host names on ports 80 and 443, with TLS certificates that
    are renewed automatically (docs/sites.md).
    """
    sites_email: Annotated[str, validators.optional(validators.mail_address)] = ""
    """The e-mail address of the account with the certificate authority; empty for none."""
    acme_directory: Annotated[str, _DIRECTORY] = (
        "https://acme-v02.api.letsencrypt.org/directory"
    )
    """The ACME directory URL of the CA that issues the sites' TLS certificates.

    By using it, you agree to the CA's terms. The sandbox always uses its own test CA.
    """
    acme_authority: Annotated[str, validators.optional(validators.certificate)] = ""
    """The CA certificate, in PEM format, that verifies the `acme_directory` server itself.

    Leave it empty if that server has a publicly trusted certificate.
    """
    dns_zone: inputs.OrOutput[Annotated[str, dns.check_zone]] = ""
    """The resource ID of an existing Azure DNS zone in which to create the sites' records.

    Each site's host name then points to the load balancer's IP address. If empty, the
    preview lists the records for you to create.
    """
    sites_timeout_seconds: Annotated[int, validators.between(0, _DAY)] = 60
    """The time that a client may take to send a whole request to a site, such as an upload.

    0 means no limit.
    """
    trusted_proxies: tuple[Annotated[str, _check_proxy_network], ...] = ()
    """The IP ranges of a CDN or another proxy in front of the sites, such as 198.51.100.0/24.

    X-Forwarded-For and similar headers are trusted only from these ranges.
    """
    traefik_version: Annotated[str, _VERSION] = "3.7.20"
    """The version of Traefik's official image: 3.7.0 or a later 3.x version."""
    access_logs: bool | None = None
    """Whether the proxies log each request, and count the requests for `monitoring`.

    By default, they do. The log contains the clients' IP addresses (docs/logs.md). A change
    restarts the proxies.
    """

    def list_unused(self) -> list[str]:
        """List the fields that are set although `sites` is off."""
        if self.sites:
            return []
        fields = dataclasses.fields(self)
        return [
            each.name for each in fields if getattr(self, each.name) != each.default
        ]

    def check_names(self, applications: Collection[str]) -> str | None:
        """Check that no application uses the name `sites` while the built-in proxy is on.

        Return a description of the expected names, or None if they are valid.
        """
        if self.sites and sites.APPLICATION in applications:
            return f"without the name {sites.APPLICATION}, which a built-in application uses"
        return None


def make_routes(projects: list[compose.Project], options: SiteOptions) -> sites.Routes:
    """Build the proxy routes from the applications' Traefik labels.

    A site that is already deployed with weak access control is not rejected for it.
    """
    tolerated: list[str] = []
    for state in last_update.list_states(TYPE):
        tolerated += state.get("exposed", ())
    try:
        routes = sites.make_routes(
            projects,
            tolerated=tolerated,
            timeout_seconds=options.sites_timeout_seconds,
            trusted_proxies=options.trusted_proxies,
        )
    except compose.ComposeError as error:
        raise inputs.ComponentError(f"Sites: {error}") from error

    if isinstance(options.dns_zone, pulumi.Output):
        list_conflicts = functools.partial(_list_names_outside, list_dns_names(routes))
        inputs.refuse_when_known("Sites", options.dns_zone, list_conflicts)
    return routes


def list_dns_names(routes: sites.Routes) -> list[str]:
    """List the sites' host names that need a DNS record."""
    return sorted(filter(rules.can_certify, {site.name for site in routes.sites}))


def _list_names_outside(names: list[str], zone_id: str) -> Iterator[inputs.Conflict]:
    """Report the sites outside a zone that is an output, for which records were declared too."""
    if outside := sorted(set(names).difference(dns.list_inside(zone_id, names))):
        expected = (
            "a zone that contains all sites, or a plain string instead of an output, "
            f"since it does not contain {', '.join(outside)}"
        )
        yield inputs.Conflict("dns_zone", expected, zone_id)


def read(routes: sites.Routes, options: SiteOptions) -> compose_stack.ComposeFiles:
    """Return the built-in proxy's compose application, configured for these routes.

    The `Sites` component provides the values of its secrets.
    """
    directory = options.acme_directory
    authority = options.acme_authority
    if _SANDBOX_DIRECTORY in os.environ:
        directory = os.environ[_SANDBOX_DIRECTORY]
        authority = pathlib.Path(os.environ[_SANDBOX_AUTHORITY]).read_text()

    # Each CA has its own folder, so changing the CA requests all certificates again
    # immediately.
    folder = "/certificates/" + re.sub(r"\W+", "-", directory.removeprefix("https://"))
    caddy: dict[str, Any] = yaml.safe_load((_FILES / "caddy.yml").read_text())
    caddy["storage"] = {"module": "file_system", "root": folder}
    tls = caddy["apps"]["tls"]
    tls["certificates"]["automate"] = routes.names

    issuer = tls["automation"]["policies"][0]["issuers"][0]
    issuer["ca"] = directory
    issuer["email"] = options.sites_email
    if authority:
        issuer["trusted_roots_pem_files"] = ["/etc/sites/authority.pem"]

    variables: secret_values.Variables = {
        "READY_PATH": sites.READY_PATH,
        "VERSION": routes.version,
        "TRAEFIK_VERSION": options.traefik_version,
        "IN_SANDBOX": "yes" if _SANDBOX_DIRECTORY in os.environ else "",
        "TRAEFIK": _make_traefik_file(options),
        "CADDY": json.dumps(caddy),
        "SITES": _make_sites_file(routes, f"{folder}/certificates"),
        # Swarm does not allow empty configs or secrets, so use placeholders.
        "AUTHORITY": authority or "none",
        "GIVEN": "later",
    }
    file = str(_FILES / "compose.yaml")
    files = compose_stack.read_compose_files(
        sites.APPLICATION, [file], variables, is_built_in=True
    )

    # With an alias, the name `proxy` could shadow an application's own service of that
    # name.
    for network in files.model.services["proxy"]["TaskTemplate"]["Networks"]:
        network.pop("Aliases")
    if options.access_logs is not False:
        request_log.prepare_service(files.model.services["proxy"])
    return files


def _make_sites_file(routes: sites.Routes, folder: str) -> str | pulumi.Output[str]:
    """Return the JSON from which Caddy renders the dynamic configuration for Traefik.

    The result is a Pulumi secret if any label uses a secret variable.
    """

    def write(values: Mapping[str, Any]) -> str:
        http = finish(routes, values)
        return json.dumps({"http": http, "names": routes.names, "folder": folder})

    needed: dict[str, Any] = {}
    for definition in routes.with_secrets.values():
        outputs = definition.service.project.outputs
        needed |= {name: outputs.get(name, "") for name in definition.list_variables()}
    return pulumi.Output.secret(needed).apply(write) if needed else write({})


def finish(routes: sites.Routes, values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the final route configuration for Traefik, with secret variables filled in."""
    texts = {name: scalars.format_scalar(value) for name, value in values.items()}
    try:
        return _guard_identities(routes.fill(texts))
    except compose.ComposeError as error:
        raise inputs.ComponentError(f"Sites: {error}") from error


def _make_traefik_file(options: SiteOptions) -> str:
    """Return Traefik's static configuration. Changing it restarts the proxies."""
    traefik = yaml.safe_load((_FILES / "traefik.yml").read_text())
    timeouts = {"readTimeout": f"{options.sites_timeout_seconds}s"}
    trusted = sorted(options.trusted_proxies)
    for name in ("web", "websecure"):
        entry_point = traefik["entryPoints"][name]
        entry_point["transport"]["respondingTimeouts"] = timeouts
        if trusted:
            entry_point["forwardedHeaders"] = {"trustedIPs": trusted}

    if options.access_logs is not False:
        version = options.traefik_version
        if _SANDBOX_DIRECTORY in os.environ:
            version = request_log.read_local_version(version)
        request_log.configure(traefik, version)
        if not request_log.can_log_paths(version):
            note = request_log.explain_missing_paths(version, options.traefik_version)
            notes.report_once(note)
    return yaml.safe_dump(traefik)


def _guard_identities(http: dict[str, Any]) -> dict[str, Any]:
    """Return routes whose forwardAuth middlewares also strip variant spellings of auth headers.

    Otherwise PHP and WSGI would treat a client's `X_User` header as the `X-User` header
    that the authentication service sets.
    """
    guarded = copy.deepcopy(http)
    for middleware in guarded["middlewares"].values():
        auth = middleware.get("forwardAuth", {})
        names = auth.get("authResponseHeaders", [])
        spellings = [re.sub("[^A-Za-z0-9]", "[^a-z0-9]", name) for name in names]
        patterns = [f"(?i:^{spelling}$)" for spelling in spellings]
        if own := auth.get("authResponseHeadersRegex"):
            patterns.append(own)
        if names:
            auth["authResponseHeadersRegex"] = "|".join(patterns)
    return guarded
