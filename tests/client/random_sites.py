"""Makes random Traefiks, and random sites for them.

The names of a site have its number, so that many sites can share one Traefik.
"""

import dataclasses

# The password of both is `secret`.
HASH = "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="
MIDDLEWARES = {
    "middlewares.ann.basicauth.users": f"ann:{HASH}",
    "middlewares.bob.basicauth.users": f"bob:{HASH}",
    "middlewares.far.ipallowlist.sourcerange": "192.0.2.0/24",
    "middlewares.near.ipallowlist.sourcerange": "127.0.0.0/8",
    "middlewares.both.chain.middlewares": "zip,bob",
    "middlewares.zip.compress": "true",
    "middlewares.up.redirectscheme.scheme": "https",
}
PATHS = ("/", "/api", "/api/admin", "/admin")

_GUARDS = ("ann", "bob", "far", "near", "both")
_NAMES = (("web", "websecure"), ("http", "https"), ("open", "front"))


@dataclasses.dataclass
class Traefik:
    addresses: dict[str, int]
    """The port in its container, by entry point."""
    published: dict[int, int]
    """The port in its container, by published port."""
    flags: list[str]
    """All but those for addresses."""
    is_in_files: bool


@dataclasses.dataclass
class Site:
    hosts: list[str]
    services: dict[str, dict[str, str]]
    """The labels of each service, as `cases.make_service` takes them."""


def make_traefik(chance):
    """Return a Traefik of the files, or a usual one that runs elsewhere."""
    if chance.random() < 0.25:
        flags = ["--entrypoints.websecure.http.tls=true"] * chance.randrange(2)
        addresses = {"web": 80, "websecure": 443}
        return Traefik(addresses, {80: 80, 443: 443}, flags, is_in_files=False)

    plain, secure = chance.choice(_NAMES)
    public = chance.choices(
        [{plain: 80, secure: 443}, {plain: 80}, {secure: 443}],
        [6, 3, 1],
    )[0]
    offset = chance.choice([0, 8000])
    addresses = {name: port + offset for name, port in public.items()}
    published = {port: port + offset for port in public.values()}
    if chance.random() < 0.4:
        addresses["inner"] = chance.choice([80, 443]) if offset else 9000
    if chance.random() < 0.15:
        port = chance.choice(list(published))
        target = published.pop(port)
        published |= chance.choice([{}, {port + 8000: target}])

    flags = []
    for name in addresses:
        options = {
            f"http.middlewares={chance.choice([*_GUARDS, 'zip'])}@swarm": 0.25,
            "asDefault=true": 0.3 if name == "inner" else 0.1,
            "http.tls=true": 0.5 if name == secure else 0.03,
            "http.encodedCharacters.allowEncodedSlash=false": 0.04,
        }
        if name == plain and secure in addresses:
            options[f"http.redirections.entrypoint.to={secure}"] = 0.3
        flags += [f"--entrypoints.{name}.{each}" for each in _pick(chance, options)]
    options = {
        "exposedByDefault=false": 0.3,
        "constraints=Label(`traefik.zone`,`a`)": 0.2,
    }
    flags += [f"--providers.swarm.{each}" for each in _pick(chance, options)]
    return Traefik(addresses, published, flags, is_in_files=True)


def make_site(chance, traefik, number):
    """Return up to four routers on two names, of one or two services."""
    domain = f"s{number}.acme.com"
    hosts = [domain, chance.choice([f"www.{domain}", f"s{number}"])]
    # Between two routers of one priority, Traefik chooses by chance.
    priorities = chance.sample([1, 2, 3, 200, 300], 4)
    services = {}
    for index in range(chance.randint(1, 4)):
        service = f"s{number}-{chance.randrange(2)}"
        if service not in services:
            services[service] = _make_service(chance, service)
        router = _make_router(chance, traefik, hosts)
        if chance.random() < 0.2:
            router["priority"] = priorities[index]
        for option, value in router.items():
            services[service][f"routers.s{number}-r{index}.{option}"] = value
    return Site(hosts, services)


def _make_service(chance, name):
    labels = {f"services.{name}.loadbalancer.server.port": 8080}
    labels["traefik.enable"] = chance.choices(["true", None, "false"], [16, 3, 1])[0]
    labels["traefik.zone"] = chance.choices(["a", "b"], [9, 1])[0]
    if chance.random() < 0.05:
        labels[f"services.{name}.middlewares"] = chance.choice(_GUARDS)
    return labels


def _make_router(chance, traefik, hosts):
    first, second = hosts
    rules = {
        f"Host(`{first}`)": 12,
        f"Host(`{second}`)": 1,
        f"(Host(`{first}`) || Host(`{second}`))": 2,
        f"HostRegexp(`^(www.)?{first}`)": 1,
    }
    [rule] = chance.choices(list(rules), rules.values())
    path = chance.choice(PATHS)
    if path != "/":
        rule += f" && PathPrefix(`{path}`)"

    router = {"rule": rule}
    if chance.random() < 0.5:
        names = [name for name in traefik.addresses if name != "inner"]
        if chance.random() < 0.15:
            names = sorted({*traefik.addresses, "websecure"})
        count = chance.randint(1, len(names))
        router["entrypoints"] = ",".join(chance.sample(names, count))
    router["tls"] = chance.choices([None, "true", "false"], [14, 5, 1])[0]
    middlewares = {"up": 0.08, "zip": 0.1, chance.choice(_GUARDS): 0.45}
    router["middlewares"] = ",".join(_pick(chance, middlewares)) or None
    return router


def _pick(chance, probabilities):
    return [key for key, share in probabilities.items() if chance.random() < share]
