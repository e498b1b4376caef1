# The stand-in for a storage account: Azurite, and the tokens with which machines reach it.
ARG RELEASE=trixie
FROM debian:${RELEASE}-slim
RUN apt-get -q update \
    && DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends ca-certificates curl nodejs \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
COPY node_modules /opt/node_modules
COPY metadata.js /opt/metadata.js
