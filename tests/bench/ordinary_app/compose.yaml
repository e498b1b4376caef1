# The health check has Docker's default interval of 30 seconds.
services:
  web:
    build: .
    ports: ["80:8080"]
    healthcheck:
      test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/8080"]
    deploy:
      replicas: 6
      # `up` would choose this order anyway. Docker's default would make the release by hand slower.
      update_config: {order: start-first}
