# warned: services.logstash.expose has no effect: services on one network reach each other on every port.
# warned: services.kibana.environment passes on variables that are not set: SERVER_BASEPATH.
# Logs of every node: collectors, a pipeline, a store, one log driver per service.
version: "3.8"
services:
  collector:
    image: fluent/fluent-bit:3.1
    configs:
      - source: fluent
        target: /fluent-bit/etc/fluent-bit.conf
      - source: parsers
        target: /fluent-bit/etc/parsers.conf
    volumes:
      - type: bind
        source: /var/lib/docker/containers
        target: /var/lib/docker/containers
        read_only: true
    ports:
      - target: 24224
        published: 24224
        mode: host
      - target: 24224
        published: 24224
        protocol: udp
        mode: host
    deploy: {mode: global}
    logging: {driver: none}
  logstash:
    image: docker.elastic.co/logstash/logstash:8.15.0
    environment: {LS_JAVA_OPTS: "-Xms256m -Xmx256m", "xpack.monitoring.enabled": "false"}
    ports: ["12201:12201/udp", "5044:5044"]
    expose: ["9600"]
    configs: [{source: pipeline, target: /usr/share/logstash/pipeline/logstash.conf}]
    logging: {driver: local, options: {max-size: 5m}}
    deploy: {replicas: 2}
  elasticsearch:
    image: docker.elastic.co/elasticsearch/elasticsearch:8.15.0
    environment:
      - cluster.name=logs
      - node.name={{.Node.Hostname}}
      - cluster.initial_master_nodes=node1,node2
      - "ES_JAVA_OPTS=-Xms1g -Xmx1g"
    volumes: [es:/usr/share/elasticsearch/data]
    logging: {driver: gelf, options: {gelf-address: "udp://127.0.0.1:12201", tag: "{{.ImageName}}", env: "A,B", mode: non-blocking}}
    deploy: {mode: replicated, replicas: 1, resources: {limits: {memory: 2g}}}
  kibana:
    image: docker.elastic.co/kibana/kibana:8.15.0
    depends_on: [elasticsearch]
    environment: {SERVER_NAME: kibana, ELASTICSEARCH_HOSTS: '["http://elasticsearch:9200"]', SERVER_BASEPATH: }
    ports: ["5601:5601"]
    logging: {driver: syslog, options: {syslog-address: "tcp+tls://logs.example.com:6514", syslog-format: rfc5424micro}}
configs:
  fluent: {file: ../files/monitoring/nginx.conf}
  parsers: {file: ../files/monitoring/nginx.conf}
  pipeline: {file: ../files/monitoring/nginx.conf, template_driver: golang}
volumes: {es: }
