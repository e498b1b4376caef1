# Stand-ins for the official images of Traefik and Caddy, with the paths, variables and commands of those. Every host pulls
# the proxy, so a static busybox stands in for Alpine. The context has one program at a time, in bin/.
FROM debian:trixie-slim AS tools
RUN apt-get -q update \
    && DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends \
        binutils busybox-static ca-certificates libcap2-bin
# conda-forge's programs need no library, but they need the loader.
WORKDIR /system
RUN mkdir -p bin etc root usr/bin usr/local/bin && mkdir -m 1777 tmp \
    && cp --parents -L /lib*/ld-linux* /etc/ssl/certs/ca-certificates.crt . \
    && cp /bin/busybox bin && chroot . /bin/busybox --install -s /bin \
    && printf 'root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n' >etc/passwd \
    && printf 'root:x:0:\nnobody:x:65534:\n' >etc/group

FROM scratch AS system
COPY --from=tools /system /

FROM tools AS program
COPY bin /program
WORKDIR /program
RUN chmod 755 ./* && if [ -e traefik ]; then strip traefik; else setcap cap_net_bind_service=+ep caddy; fi

FROM system AS proxy
COPY --from=program /program /usr/local/bin
# As in the official image, the arguments are Traefik's options, one of its commands, or another program.
RUN printf '%s\n' '#!/bin/sh' \
        'case $1 in -* | healthcheck | version) exec traefik "$@" ;; esac' \
        'exec "$@"' >/entrypoint.sh \
    && chmod 755 /entrypoint.sh
EXPOSE 80
ENTRYPOINT ["/entrypoint.sh"]
CMD ["traefik"]

FROM system AS certificates
COPY --from=program /program /usr/bin
RUN mkdir -p /etc/caddy /config/caddy /data/caddy && chmod 1777 /config/caddy /data/caddy
ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
EXPOSE 80 443 443/udp 2019
WORKDIR /srv
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]
