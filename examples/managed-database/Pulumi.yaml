name: managed-database
description: One compose file, with Azure Database for PostgreSQL in prod and a container in dev.
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: .venv
config:
  applications: {type: array, items: {type: string}, default: ["notes=compose.yaml"]}
  location: {type: string, default: swedencentral}
  publicPorts: {default: []}
  managedDatabase:
    type: boolean
    default: false
    description: Whether the program creates an Azure Database for PostgreSQL server.
