# warned: services.a.extra_hosts loses 'lonely', which has no address.
# An extra host without an address is left out.
services:
  a:
    image: nginx
    extra_hosts: [lonely, "a:10.0.0.1"]
