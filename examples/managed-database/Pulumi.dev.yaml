config:
  managed-database:workers: "0"
  managed-database:variables:
    COMPOSE_PROFILES: local-database
    DB_HOST: db
    DB_SSLMODE: disable
