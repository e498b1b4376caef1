config:
  managed-database:managedDatabase: "true"
  managed-database:managers: "3"
  managed-database:workers: "0"
  managed-database:zones: ["1", "2", "3"]
  managed-database:protect: "true"
