"""The options of Traefik 3.7's HTTP routers, services and middlewares, with their types.

Traefik refuses its whole configuration for one unknown option or ill-typed value. A
value that may be a secret is in no message.
"""

import difflib
import functools
import ipaddress
import re
import warnings
from typing import Any

from azure_swarm.compose import errors, secret_texts

LARGEST_NUMBER = 10**15 - 1

_IP_STRATEGY = "depth:number excludedIPs:ranges ipv6Subnet:number"
_CRITERION = "requestHeaderName requestHost:flag"
_ACCOUNTS = "users:users usersFile:file realm removeHeader:flag headerField"
_CLIENT_TLS = "ca:file cert:file key:file insecureSkipVerify:flag caOptional:flag"
_NAME_PARTS = (
    "country:flag province:flag locality:flag organization:flag commonName:flag "
    "serialNumber:flag domainComponent:flag"
)

# Each group has its options as `name:type`. The default type is text, and `*` stands for
# any name. A group that is itself an option of the type `group` may be empty.
_TABLE = {
    "routers": """rule ruleSyntax entryPoints:names middlewares:names service
        priority:number tls:group""",
    "routers.tls": "certResolver options domains.main domains.sans",
    "routers.observability": "accessLogs:flag metrics:flag tracing:flag traceVerbosity",
    "services": "middlewares:names",
    "services.loadBalancer": """passHostHeader:flag serversTransport strategy:strategy
        responseForwarding.flushInterval:duration sticky:group sticky.cookie:group""",
    "services.loadBalancer.server": """port:port scheme:scheme url weight:count
        preservePath:flag""",
    "services.loadBalancer.sticky.cookie": """name secure:flag httpOnly:flag sameSite
        maxAge:number path domain""",
    "services.loadBalancer.healthCheck": """scheme mode path method status port interval
        unhealthyInterval timeout hostname followRedirects headers.*""",
    "services.loadBalancer.passiveHealthCheck": "failureWindow maxFailedAttempts",
    "middlewares": "compress:group contentType:group",
    "middlewares.addPrefix": "prefix:filled",
    "middlewares.basicAuth": _ACCOUNTS,
    "middlewares.buffering": """maxRequestBodyBytes:number memRequestBodyBytes:number
        maxResponseBodyBytes:number memResponseBodyBytes:number retryExpression""",
    "middlewares.chain": "middlewares:names",
    "middlewares.circuitBreaker": """expression:filled checkPeriod:duration
        fallbackDuration:duration recoveryDuration:duration responseCode:number""",
    "middlewares.compress": """excludedContentTypes:names includedContentTypes:names
        minResponseBodyBytes:number encodings:encodings defaultEncoding:encoding""",
    "middlewares.contentType": "autoDetect:flag",
    "middlewares.digestAuth": _ACCOUNTS,
    "middlewares.encodedCharacters": """allowEncodedSlash:flag allowEncodedHash:flag
        allowEncodedBackSlash:flag allowEncodedNullCharacter:flag allowEncodedPercent:flag
        allowEncodedSemicolon:flag allowEncodedQuestionMark:flag""",
    "middlewares.errors": """status:statuses statusRewrites.*:number service query
        errorRequestHeaders:list""",
    "middlewares.forwardAuth": """address trustForwardHeader:flag authResponseHeaders:list
        authResponseHeadersRegex:pattern authRequestHeaders:list headerField authSigninURL
        maxResponseBodySize:number addAuthCookiesToResponse:list forwardBody:flag
        maxBodySize:number preserveLocationHeader:flag preserveRequestMethod:flag""",
    "middlewares.forwardAuth.tls": _CLIENT_TLS,
    "middlewares.grpcWeb": "allowOrigins:list",
    "middlewares.headers": """customRequestHeaders.* customResponseHeaders.*
        accessControlAllowCredentials:flag accessControlAllowHeaders:list
        accessControlAllowMethods:list accessControlAllowOriginList:list
        accessControlAllowOriginListRegex:patterns accessControlExposeHeaders:list
        accessControlMaxAge:number addVaryHeader:flag allowedHosts:list
        hostsProxyHeaders:list sslProxyHeaders.* stsSeconds:number stsPreload:flag
        stsIncludeSubdomains:flag forceSTSHeader:flag frameDeny:flag publicKey
        customFrameOptionsValue contentTypeNosniff:flag browserXssFilter:flag
        customBrowserXSSValue contentSecurityPolicy contentSecurityPolicyReportOnly
        referrerPolicy permissionsPolicy isDevelopment:flag sslRedirect:flag
        sslTemporaryRedirect:flag sslHost sslForceHost:flag""",
    "middlewares.inFlightReq": "amount:number",
    "middlewares.inFlightReq.sourceCriterion": _CRITERION,
    "middlewares.inFlightReq.sourceCriterion.ipStrategy": _IP_STRATEGY,
    "middlewares.ipAllowList": "sourceRange:ranges rejectStatusCode:number ipStrategy:group",
    "middlewares.ipAllowList.ipStrategy": _IP_STRATEGY,
    "middlewares.passTLSClientCert": "pem:flag",
    "middlewares.passTLSClientCert.info": """notAfter:flag notBefore:flag sans:flag
        serialNumber:flag subject.organizationalUnit:flag""",
    "middlewares.passTLSClientCert.info.issuer": _NAME_PARTS,
    "middlewares.passTLSClientCert.info.subject": _NAME_PARTS,
    "middlewares.rateLimit": "average:number period:duration burst:number",
    "middlewares.rateLimit.sourceCriterion": _CRITERION,
    "middlewares.rateLimit.sourceCriterion.ipStrategy": _IP_STRATEGY,
    "middlewares.redirectRegex": "regex:pattern replacement permanent:flag",
    "middlewares.redirectScheme": "scheme:filled port permanent:flag",
    "middlewares.replacePath": "path",
    "middlewares.replacePathRegex": "regex:pattern replacement",
    "middlewares.retry": """attempts:count timeout:duration initialInterval:duration
        maxRequestBodyBytes:number status:statuses disableRetryOnNetworkError:flag
        retryNonIdempotentMethod:flag""",
    "middlewares.stripPrefix": "prefixes:list forceSlash:flag",
    "middlewares.stripPrefixRegex": "regex:patterns",
}

# Words of Traefik 2 that have an exact equivalent.
_RENAMED = {
    r"^ipwhitelist\.": "ipAllowList.",
    r"^headers\.accesscontrolalloworigin$": "headers.accessControlAllowOriginList",
    r"^headers\.featurepolicy$": "headers.customResponseHeaders.Feature-Policy",
}
_REFUSED = {
    "plugin.": "the built-in proxies do not support plugins",
    "ratelimit.redis.": "each proxy counts requests by itself",
}
# The options that may have a secret variable, since nothing in a preview depends on them.
_UNREAD = re.compile(r".*\.(users|sourceRange|custom\w+Headers\.[^.]+)")
_LISTS = {
    "encodings": "encoding",
    "list": "text",
    "names": "filled",
    "patterns": "pattern",
    "ranges": "range",
    "statuses": "status",
    "users": "user",
}
# For each type that a pattern describes: the pattern, and what messages call it.
_FORMS = {
    "flag": ("(?i)true|false|[tf01]", "true or false"),
    "group": ("(?i)true|false|", "true or false"),
    "number": ("[-+]?[0-9]{1,15}", "a whole number of at most 15 digits"),
    "count": ("[1-9][0-9]{0,8}", "a whole number above 0"),
    "port": ("[0-9]{1,5}", "a port from 1 to 65535"),
    "duration": (
        r"[0-9]{1,9}|-?([0-9]{1,6}(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+",
        "a duration such as 10s",
    ),
    "scheme": ("https?|h2c", "one of http, https, h2c"),
    "strategy": ("wrr|p2c|hrw|leasttime", "one of wrr, p2c, hrw, leasttime"),
    "encoding": ("gzip|br|zstd", "one of gzip, br, zstd"),
    "status": ("[0-9]{3}(-[0-9]{3})?", "a status such as 404 or 500-599"),
    "filled": ("(?s).+", "a non-empty string"),
}
# What Go's patterns have and Python's lack, and the other way round.
_ONLY_GO = r"\\[pPx]\{\^?\w+\}|\\[pP]\w|\\z|\\Q.*?\\E|\(\?[imsU-]+\)|(?<=\()\?<\w+>"
_ONLY_PYTHON = r"\(\?<?[=!]|\\[1-9]"


@functools.cache
def list_options() -> dict[str, tuple[str, str]]:
    """Return the spelling and the type of each option, by its path in lower case."""
    options = {}
    for group, entries in _TABLE.items():
        for entry in entries.split():
            name, _, kind = entry.partition(":")
            path = f"{group}.{name}"
            options[path.lower()] = (path, kind or "text")
    return options


def read(section: str, option: str, text: str) -> tuple[list[str], Any]:
    """Return the keys that lead to an option as Traefik spells them, and its value."""
    is_item = option.endswith("]")
    option = re.sub(r"\[[0-9]+\]", "", option)
    for old, new in _RENAMED.items():
        option = re.sub(old, new, option, flags=re.IGNORECASE)
    for start, reason in _REFUSED.items():
        if option.lower().startswith(start):
            raise errors.Refusal(f"is refused: {reason}.")

    known = list_options()
    path = f"{section}.{option}".lower()
    group, _, name = option.rpartition(".")
    entry = known.get(path) or known.get(f"{section}.{group}.*".lower())
    if entry is None or not re.fullmatch(r"[\w-]{1,200}", name, re.ASCII):
        hint = "."
        for match in difflib.get_close_matches(path[:100], known, 1, 0.85):
            spelling, _ = known[match]
            hint = f"; did you mean {spelling.removeprefix(f'{section}.')}?"
        raise errors.Refusal(f"is not an option of Traefik's {section}{hint}")

    spelling, kind = entry
    _, *keys = spelling.replace("*", name).split(".")
    if variables := secret_texts.list_placeholders(text):
        if not _UNREAD.fullmatch(spelling):
            raise errors.Refusal(secret_texts.describe_misplaced(variables[0]))
        return keys, [text] if kind in _LISTS else text
    if kind not in _LISTS:
        return keys, read_value(kind, text)
    items = [text] if is_item else [item.strip() for item in text.split(",")]
    # A comma too many is no mistake, but a list of nothing may be an unset variable.
    items = [item for item in items if item] or [""]
    return keys, [read_value(_LISTS[kind], item) for item in items]


def read_value(kind: str, text: str) -> Any:
    """Return a value of a type. A group is a mapping, or None if it is turned off."""
    # Traefik reads JSON as YAML, which lacks JSON's escapes for characters such as emoji.
    if not "".join(text.split()).isprintable() or max(text, default="") > "\uffff":
        raise errors.Refusal("must have only printable characters below U+10000.")
    if kind in _FORMS:
        pattern, expected = _FORMS[kind]
        text = text.strip()
        matches = re.fullmatch(pattern, text)
        if not matches or (kind == "port" and not 0 < int(text) < 2**16):
            raise errors.expected(expected, text)

    match kind:
        case "flag":
            return text.lower() in ("true", "t", "1")
        case "group":
            return None if text.lower() == "false" else {}
        case "number" | "count" | "port":
            return int(text)
        case "pattern":
            check_pattern(text)
        case "range":
            check_range(text)
        case "user" if not re.fullmatch("[^:]+(:[^:]+){1,2}", text):
            raise errors.Refusal("must list users as name:hash, with $$ for each $.")
        case "file":
            raise errors.Refusal(
                "is refused: the built-in proxies cannot read your files."
            )
    return text


def check_pattern(text: str) -> None:
    """Refuse a regular expression that Go cannot compile."""
    expected = "must have a regular expression in Go's syntax"
    plain = re.sub(r"\\[\\()]", "x", text)
    if re.search(_ONLY_PYTHON, plain):
        raise errors.Refusal(f"{expected}, which cannot look ahead or back.")
    try:
        # Python warns of classes such as [[:alpha:]].
        with warnings.catch_warnings(action="ignore"):
            re.compile(re.sub(_ONLY_GO, "x", plain))
    except (re.error, OverflowError, RecursionError) as error:
        reason = getattr(error, "msg", "it is too large")
        raise errors.Refusal(f"{expected}: {reason}.") from error


def check_range(text: str) -> None:
    """Refuse what is neither an IP address nor a range of them."""
    try:
        ipaddress.ip_network(text, strict=False)
    except ValueError as error:
        raise errors.expected("a range such as 10.0.0.0/8", text) from error
