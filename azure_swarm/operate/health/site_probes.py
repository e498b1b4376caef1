"""Asks the proxies for their routes, certificates and sites, and DNS for the names.

Every request goes to the load balancer's address, wherever DNS leads. All questions are
asked at once, so a hundred names take about as long as one.
"""

import asyncio
import dataclasses
import http.client
import pathlib
import socket
import ssl
import time
import urllib.parse
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import sites
from azure_swarm.engine_api import Service
from azure_swarm.operate.health import endpoints
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.services import explanations
from azure_swarm.sites import rules

PROXY = f"{sites.APPLICATION}_proxy"
CERTIFICATES = f"{sites.APPLICATION}_certificates"

# The load balancer picks a proxy for each connection, so one answer says little.
_SAMPLES = 8
# OpenSSL's X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT.
_SELF_SIGNED = 18
_URL_CHARACTERS = ":/%@!$&'()*+,;="


@dataclasses.dataclass(frozen=True)
class Site:
    """A name and path, and the service that answers there."""

    url: str
    service: str

    @property
    def name(self) -> str:
        """The host name."""
        return urllib.parse.urlsplit(self.url).hostname or ""

    @property
    def is_https(self) -> bool:
        """True if the site is served with TLS."""
        return self.url.startswith("https:")

    @property
    def needs_certificate(self) -> bool:
        """True under TLS, except for an address or a name such as `localhost`."""
        return self.is_https and rules.can_certify(self.name)


@dataclasses.dataclass(frozen=True)
class Plan:
    """The sites in a stack's outputs, and the URLs of the proxies' two ports."""

    sites: Sequence[Site]
    http_url: str
    https_url: str

    @property
    def address(self) -> str:
        """The load balancer's address."""
        return urllib.parse.urlsplit(self.http_url).hostname or ""


@dataclasses.dataclass(frozen=True)
class Certificate:
    """A certificate that a proxy shows. Times are seconds since 1970."""

    issuer: str
    start: float
    end: float
    is_trusted: bool


@dataclasses.dataclass(frozen=True)
class Survey:
    """What the proxies and DNS say about the sites."""

    plan: Plan
    wanted_routes: str = ""
    """The version of the routes in the state; empty if it is unknown."""
    authority: pathlib.Path | None = None
    """In the sandbox, the file that verifies sites."""
    addresses: Mapping[str, Sequence[str]] = dataclasses.field(default_factory=dict)
    """Where DNS leads, by name. In the sandbox, DNS is not asked."""
    routes: frozenset[str] = frozenset()
    """The versions that proxies have named; an empty one if a proxy has no routes."""
    error: str = ""
    """Why no proxy has answered."""
    certificates: Mapping[str, Certificate | None] = dataclasses.field(
        default_factory=dict
    )
    """By name; None if it has none yet. A name is missing if no proxy has answered."""
    answers: Mapping[str, endpoints.Answer] = dataclasses.field(default_factory=dict)
    """By the site's URL."""
    now: float = 0


def find_plan(outputs: Mapping[str, Any]) -> Plan | None:
    """Return the sites in a stack's outputs, or None if it has none."""
    urls = outputs.get("ingress", {})
    http_url = urls.get(f"{PROXY}:80")
    https_url = urls.get(f"{PROXY}:443")
    if not (outputs.get("sites") and http_url and https_url):
        return None

    listed = []
    for site in outputs["sites"]:
        url = urllib.parse.quote(site["url"], safe=_URL_CHARACTERS)
        listed.append(Site(url, site["service"]))
    return Plan(listed, http_url, https_url)


def list_port_urls(outputs: Mapping[str, Any]) -> dict[str, str]:
    """List the URLs of the published ports, except those that the sites stand for."""
    urls = dict(outputs.get("ingress", {}))
    if find_plan(outputs):
        del urls[f"{PROXY}:80"]
        del urls[f"{PROXY}:443"]
    return urls


async def take_survey(stack: Stack, plan: Plan) -> Survey:
    """Ask DNS and the proxies once."""
    labels = Service(stack.public.swarm.services.get(CERTIFICATES)).labels
    wanted = labels.get(sites.VERSION_LABEL, "")

    if authority := stack.cloud.find_site_roots():
        return await ask_proxies(Survey(plan, wanted, authority=authority))

    names = sorted({site.name for site in plan.sites if rules.can_certify(site.name)})
    found = await asyncio.gather(*map(_resolve, names))
    addresses = dict(zip(names, found, strict=True))
    return await ask_proxies(Survey(plan, wanted, addresses=addresses))


async def ask_proxies(survey: Survey) -> Survey:
    """Return a survey with what the proxies say now."""
    plan = survey.plan
    routes: set[str] = set()
    errors: list[str] = []
    certificates: dict[str, Certificate | None] = {}
    tls_errors: dict[str, str] = {}
    answers: dict[str, endpoints.Answer] = {}

    trusting = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if survey.authority is None:
        trusting.load_default_certs()
    elif survey.authority.exists():
        trusting.load_verify_locations(survey.authority)

    async def ask_for_routes() -> None:
        url = urllib.parse.urljoin(plan.http_url, sites.READY_PATH)
        try:
            headers = await endpoints.run_in_thread(endpoints.read_headers, url)
            routes.add(headers.get(sites.VERSION_HEADER, ""))
        except (OSError, http.client.HTTPException) as error:
            errors.append(endpoints.describe(error))

    async def ask_for_certificate(name: str) -> None:
        try:
            certificates[name] = await endpoints.run_in_thread(
                _find_certificate,
                plan.https_url,
                name,
                trusting,
            )
        except (OSError, http.client.HTTPException) as error:
            tls_errors[name] = endpoints.describe(error)

    async def visit(site: Site) -> None:
        base = plan.https_url if site.is_https else plan.http_url
        url = base.rstrip("/") + urllib.parse.urlsplit(site.url).path
        answers[site.url] = await endpoints.probe(url, name=site.name)

    certified = [site for site in plan.sites if site.needs_certificate]
    questions = [ask_for_routes() for _ in range(_SAMPLES)]
    questions += map(ask_for_certificate, {site.name for site in certified})
    questions += map(visit, plan.sites)
    await asyncio.gather(*questions)

    # A probe is content with a port that speaks no TLS.
    for site in certified:
        if reason := tls_errors.get(site.name):
            answers[site.url] = endpoints.Answer(f"no answer: {reason}", False)

    return dataclasses.replace(
        survey,
        routes=frozenset(routes),
        error="" if routes else errors[0],
        certificates=certificates,
        answers=answers,
        now=time.time(),
    )


async def _resolve(name: str) -> list[str]:
    """Return the addresses of a name, of IPv4 and IPv6; none if DNS does not answer."""
    try:
        async with asyncio.timeout(endpoints.TIMEOUT_SECONDS):
            found = await endpoints.run_in_thread(socket.getaddrinfo, name, None)
    except OSError:
        return []
    return sorted({str(address[0]) for *_, address in found})


def _find_certificate(
    url: str,
    name: str,
    trusting: ssl.SSLContext,
) -> Certificate | None:
    """Return the certificate that the proxy at a URL shows for a name.

    Return None if it shows Traefik's default, which is signed by itself.
    """
    # Imported here because every command would wait for it.
    from cryptography import x509

    is_trusted = True
    try:
        encoded = endpoints.read_certificate(url, name, trusting)
    except ssl.SSLCertVerificationError as error:
        # The next connection may reach another proxy, which has the certificate.
        if error.verify_code == _SELF_SIGNED:
            return None
        is_trusted = False
        encoded = endpoints.read_certificate(url, name, endpoints.make_context())

    certificate = x509.load_der_x509_certificate(encoded)
    if certificate.issuer == certificate.subject:
        return None

    common_names = certificate.issuer.get_attributes_for_oid(x509.OID_COMMON_NAME)
    issuer = (
        common_names[0].value if common_names else certificate.issuer.rfc4514_string()
    )
    return Certificate(
        issuer=" ".join(explanations.strip_controls(str(issuer)).split()),
        start=certificate.not_valid_before_utc.timestamp(),
        end=certificate.not_valid_after_utc.timestamp(),
        is_trusted=is_trusted,
    )
