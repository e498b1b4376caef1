"""The standard program, with a managed database in the stacks that ask for it."""

import pulumi
from database import Database

from azure_swarm import stacks

# Resources that are declared after this call get the stack's tags and protection.
settings = stacks.prepare()

if pulumi.Config().get_bool("managedDatabase"):
    database = Database(
        "database",
        location=settings.network.location,
        protect=settings.cluster["protect"],
    )
    cluster = stacks.main(
        variables={"DB_HOST": database.host},
        secrets={"db_password": database.password},
    )
    database.allow(cluster)
else:
    stacks.main()
