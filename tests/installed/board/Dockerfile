FROM debian:trixie-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends gunicorn python3-django python3-psycopg2 python3-redis \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
ENV DJANGO_SETTINGS_MODULE=board.settings PYTHONUNBUFFERED=1
WORKDIR /app
COPY . .
USER nobody
