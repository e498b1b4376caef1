FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends busybox \
    && rm -rf /var/lib/apt/lists/*
RUN install -d -o www-data -g www-data /app/uploads && echo gallery >/app/index.html
USER www-data
CMD ["busybox", "httpd", "-f", "-p", "8080", "-h", "/app"]
