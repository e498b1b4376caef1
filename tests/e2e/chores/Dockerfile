FROM debian:trixie-slim
COPY version /
