FROM debian:trixie-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends gunicorn 'python3-django=3:4.2.*' \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
WORKDIR /app
COPY . /app
RUN install -d -o nobody /app/media
VOLUME /app
USER nobody
CMD ["gunicorn", "album:application", "--bind", "0.0.0.0:8000"]
