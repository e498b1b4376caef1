# A proxy knows only where to ask. Routes and certificates change without a restart.
# ../built_in.py adds the time for a request, the trusted proxies, and the request log.
providers:
  http:
    endpoint: https://certificates:8443/
    pollInterval: 5s
    tls:
      ca: /run/secrets/certificates_authority
      cert: /run/secrets/proxy_key
      key: /run/secrets/proxy_key

entryPoints:
  web:
    address: :8080
    transport: &transport
      # An answer closes a connection that is older. So a client is told to go before its proxy
      # stops, and does not send a request just as the connection ends.
      keepAliveMaxTime: 10s
      lifeCycle:
        # A stopping proxy is not ready, but accepts connections: 15 s until the load balancer
        # sends no more, and then as long as the last of them may live.
        requestAcceptGraceTimeout: 25s
        graceTimeOut: 30s
  websecure:
    address: :8443
    transport: *transport
  # Not published. Here `certificates` gets back the certificates that its volume lacks.
  held:
    address: :8082

serversTransport:
  # A connection for each request: the swarm spreads them, and no task closes an idle one just as a
  # request arrives.
  maxIdleConnsPerHost: -1
  forwardingTimeouts:
    # Then another task is tried.
    dialTimeout: 2s

ping:
  manualRouting: true
log:
  format: json
global:
  checkNewVersion: false
  sendAnonymousUsage: false
