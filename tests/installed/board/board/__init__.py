"""A message board: the web service queues posts in Redis, and a worker stores them."""

VERSION = "release-0"
