"""The result of `status`, which combines the health checks with the release record."""
