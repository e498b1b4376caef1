"""The ports that the load balancer forwards, and that are open to the internet."""
