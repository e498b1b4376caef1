# The official images, which go to the private registry like all others that are built here. So hosts
# need no Docker Hub. They have no configuration, so only a new version restarts the proxies.
ARG TRAEFIK_VERSION=3.7.20

FROM caddy:2.11.2-alpine AS certificates
# The original has a capability for low ports, without which it does not start. A copy has none.
RUN cp /usr/bin/caddy /usr/local/bin/caddy
# A new volume gets the owner of this folder.
RUN install -d -m 700 -o 65534 -g 65534 /certificates
ENV XDG_DATA_HOME=/certificates
USER 65534:65534
ENTRYPOINT ["/usr/local/bin/caddy"]

# Last, since Docker's old builder also builds the stages before its target, without these arguments.
FROM traefik:v${TRAEFIK_VERSION} AS proxy
ARG TRAEFIK_VERSION
ARG IN_SANDBOX
# The sandbox's stand-in has an older Traefik than its tag says. It must not face the internet.
RUN test -n "$IN_SANDBOX" || traefik version | grep -q "$TRAEFIK_VERSION\$" || { \
        echo "The image traefik:v$TRAEFIK_VERSION on this machine has another version of Traefik;" \
            "replace it with: docker pull traefik:v$TRAEFIK_VERSION"; \
        exit 1; \
    }
USER 65534:65534
ENTRYPOINT ["traefik"]
