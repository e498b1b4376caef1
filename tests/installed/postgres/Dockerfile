# PostgreSQL from conda-forge, with the configuration of the official image.
FROM debian:trixie-slim
ARG PREFIX MAJOR DIRECTORY VOLUME
# conda's programs know the path at which they were installed.
COPY packages $PREFIX
COPY entrypoint /usr/local/bin/docker-entrypoint.sh
ENV PATH=$PREFIX/bin:$PATH PG_MAJOR=$MAJOR PGDATA=$DIRECTORY LANG=C.UTF-8
RUN useradd --system postgres && chmod a+x /root && install -d -o postgres -m 1777 "$VOLUME"
VOLUME $VOLUME
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]
