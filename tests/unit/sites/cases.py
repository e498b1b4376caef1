"""Makes applications of the cases in `accepted.yaml`, `refused.yaml` and `exposed.yaml`.

Each case changes the application `shop`, whose service `web` has the two labels of a site:

labels    more labels under `deploy`, without `traefik.http.`; null removes one
web       more keys of the service
proxy     the keys of a Traefik beside it, on the ports 80 and 443; `labels` as above
marked    whether that Traefik has the label `azure-swarm.proxy`
services  more services
file      more top-level keys
blog      the whole file of a second application
files     the texts of other files, by their paths; the proxy may mount them
dynamic   the file of the proxy's file provider
"""

import pathlib

import yaml

from azure_swarm import compose

_SITE = {
    "routers.shop.rule": "Host(`shop.acme.com`)",
    "services.shop.loadbalancer.server.port": 8080,
}
_FULL_KEYS = ("traefik.", "azure-swarm.")
_PROXY = {"image": "traefik:v2.11", "ports": ["80:80", "443:443"]}
_WITH_PROVIDER = {
    "command": ["--providers.file.filename=/dynamic.yml"],
    "volumes": ["./dynamic.yml:/dynamic.yml"],
}


def read(name):
    return yaml.safe_load(pathlib.Path(__file__).with_name(name).read_text())


def make_service(keys, labels):
    written = [
        f"{key if key.startswith(_FULL_KEYS) else 'traefik.http.' + key}={value}"
        for key, value in labels.items()
        if value is not None
    ]
    return keys | {"deploy": keys.get("deploy", {}) | {"labels": written}}


def load(case, folder, variables=None, secrets=None):
    """Return the loaded applications of a case."""
    web = {"image": "shop"} | case.get("web", {})
    services = {"web": make_service(web, _SITE | case.get("labels", {}))}
    if "dynamic" in case:
        files = {"dynamic.yml": yaml.safe_dump(case["dynamic"])}
        case = {"proxy": _WITH_PROVIDER, "files": files} | case
    for path, text in case.get("files", {}).items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
    if "proxy" in case:
        proxy = _PROXY | case["proxy"]
        labels = proxy.pop("labels", {})
        if case.get("marked"):
            labels = labels | {"azure-swarm.proxy": "true"}
        services["traefik"] = make_service(proxy, labels)
    files = {
        "shop": {
            "services": services | case.get("services", {}),
            **case.get("file", {}),
        }
    }
    if "blog" in case:
        files["blog"] = case["blog"]
    projects = []
    for name, file in files.items():
        path = folder / f"{name}.yaml"
        path.write_text(yaml.safe_dump(file))
        project = compose.load(
            [path], name, environment=variables or {}, secrets=secrets
        )
        projects.append(project)
    return projects


def load_text(text, folder, name="shop", **environment):
    file = folder / f"{name}.yaml"
    file.write_text(text)
    return compose.load([file], name, environment=environment)
