"""The dashboard of the `page` command: status, `doctor` findings, costs and the last `up`."""
