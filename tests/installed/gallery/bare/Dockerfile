# An image with one static program, and neither /bin/sh nor a C library.
FROM debian:trixie-slim AS packages
RUN apt-get update && apt-get install -y --no-install-recommends busybox-static

FROM scratch
COPY --from=packages /usr/bin/busybox /busybox
ENV LD_PRELOAD=/allocator.so
USER 65532
ENTRYPOINT ["/busybox"]
CMD ["echo", "own command"]
