FROM debian:trixie-slim
COPY version /
CMD ["sleep", "infinity"]
