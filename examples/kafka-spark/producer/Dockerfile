FROM debian:trixie-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends kcat python3-confluent-kafka \
 && rm -rf /var/lib/apt/lists/*
COPY produce.py /
USER nobody
STOPSIGNAL SIGINT
CMD ["python3", "-u", "/produce.py"]
