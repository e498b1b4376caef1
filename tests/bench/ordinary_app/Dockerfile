FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3-psycopg2 \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
# This layer stands for the libraries of a larger application.
RUN head -c 100MB /dev/urandom >/opt/libraries
WORKDIR /app
COPY notes.py assets ./
USER nobody
CMD ["python3", "-u", "notes.py", "serve"]
