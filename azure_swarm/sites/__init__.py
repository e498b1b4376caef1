"""Turns Traefik's labels in compose files into Traefik's own dynamic configuration.

Needs neither Docker nor Pulumi. `make_routes` passes the applications through:

own_proxies  leaves out the proxies that files bring along
proxy_flags  keeps what their flags say about routers; `proxy_files` reads their files
labels       groups the labels of a service into routers, services and middlewares
options      holds each label to the table of Traefik's options
rules        checks a router's rule, and finds its host names and paths
routers      gives each router its ports, its middlewares and its service
backends     resolves services and middlewares, down to the swarm's services
protection   finds the routers that would be less protected than in Traefik
routes       leads, and adds the routes that every cluster needs
branches     turns finished routes into those of a branch, which run beside them

`transition` combines live and declared routes during an update.
`socket_proxies` recognizes the proxies of files that cannot work on several hosts.
"""

from azure_swarm.sites.backends import METRICS_PORT
from azure_swarm.sites.own_proxies import warn_of_missing_proxy
from azure_swarm.sites.routes import (
    APPLICATION,
    NETWORK,
    READY_PATH,
    VERSION_HEADER,
    VERSION_LABEL,
    Routes,
    Site,
    make_routes,
)

__all__ = [
    "APPLICATION",
    "METRICS_PORT",
    "NETWORK",
    "READY_PATH",
    "VERSION_HEADER",
    "VERSION_LABEL",
    "Routes",
    "Site",
    "make_routes",
    "warn_of_missing_proxy",
]
