# The registry's program and a shell, as in the official image that hosts on Azure pull.
ARG RELEASE=trixie
FROM debian:${RELEASE}-slim AS tools
RUN apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends busybox-static
FROM scratch
COPY --from=tools /bin/busybox /bin/busybox
RUN ["/bin/busybox", "--install", "/bin"]
COPY registry /bin/registry
