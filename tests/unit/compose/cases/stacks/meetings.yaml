# warned: services.web.volumes[0] is mounted without the option Z, which a swarm does not support.
# warned: services.web.volumes[1] is mounted without the option z, which a swarm does not support.
# warned: services.web.environment passes on variables that are not set: ENABLE_AUTH, ENABLE_GUESTS, XMPP_DOMAIN, TZ.
# warned: services.prosody.expose has no effect: services on one network reach each other on every port.
# warned: services.prosody.environment passes on variables that are not set: ENABLE_AUTH, ENABLE_GUESTS, XMPP_DOMAIN, TZ.
# warned: services.jvb.ports publishes port 8081 on every IP address of the nodes, because a swarm cannot bind to a single address. On Azure, such a port is closed to the internet, unless it is in the setting publicPorts. To connect, run './azure-swarm forward --service jvb --port 8081:8080'.
# warned: services.jvb.environment passes on variables that are not set: ENABLE_AUTH, ENABLE_GUESTS, XMPP_DOMAIN, TZ.
# environment: PUBLIC_URL=https://meet.example.com
# A video conference server: a long list of variables without values, network aliases, UDP ports.
version: '3.5'
x-env: &env [ENABLE_AUTH, ENABLE_GUESTS, PUBLIC_URL, XMPP_DOMAIN, "XMPP_SERVER=xmpp.meet.jitsi", TZ]
services:
  web:
    image: jitsi/web:${JITSI_IMAGE_VERSION:-stable-9646}
    restart: ${RESTART_POLICY:-unless-stopped}
    ports: ['${HTTP_PORT:-8000}:80', '${HTTPS_PORT:-8443}:443']
    volumes: ["${CONFIG:-/srv/meet}/web:/config:Z", "${CONFIG:-/srv/meet}/web/letsencrypt:/etc/letsencrypt:z"]
    labels: {service: "jitsi-web"}
    environment: *env
    networks: {meet.jitsi: }
  prosody:
    image: jitsi/prosody:stable-9646
    expose: ['${XMPP_PORT:-5222}', '5347']
    environment: *env
    networks: {meet.jitsi: {aliases: ["${XMPP_SERVER:-xmpp.meet.jitsi}"]}}
  jvb:
    image: jitsi/jvb:stable-9646
    ports: ['${JVB_PORT:-10000}:${JVB_PORT:-10000}/udp', '127.0.0.1:${JVB_COLIBRI_PORT:-8081}:8080']
    environment: *env
    networks: [meet.jitsi]
networks: {meet.jitsi: {name: meetings}}
