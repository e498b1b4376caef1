FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends nginx && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY site.conf /etc/nginx/sites-available/default
CMD ["nginx", "-g", "daemon off;"]
