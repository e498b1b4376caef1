# warned: services.a.extra_hosts ignores 'lonely', which has no IP address.
# An extra host without an address is left out.
services:
  a:
    image: nginx
    extra_hosts: [lonely, "a:10.0.0.1"]
