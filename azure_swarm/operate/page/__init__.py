"""The page of `make page`: what status, doctor and cost know, and the last `up`."""
