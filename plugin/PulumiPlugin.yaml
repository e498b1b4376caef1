# `pulumi package add` and `pulumi install` read this, and install the Python packages.
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: ../.venv
requiredPulumiVersion: ">=3.255.0"
