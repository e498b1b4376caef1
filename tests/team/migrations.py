"""Applications with a migration job, and updates of them that do not finish."""

from tests.team import one_source, starting_points, test_jobs
from tests.team.data_story import UP, service
from tests.team.lab import WEB
from tests.team.model import kills

PULLED = {"image": "flyway:10", "command": ["migrate"]}
WARNING = "Job 'notes_migrate' gets zero replicas"


@starting_points.shared
def release(lab, **services):
    """Release v1 of an application whose migration waits for its database."""
    team = one_source.Team(lab, db=service("/data", command=["db"]), **services)
    team.edit("migrate", depends_on=["db"])
    team.release("v1")
    return team


def fail_database(team, command):
    """Let an update fail at the database, so that it skips the migration."""
    team.edit("db", command=["typo"])
    team.lab.fails = lambda container: container.get("Args") == ["typo"]
    assert team.ada.run(command).code
    team.edit("db", command=["db"])


def stop_at_web(lab, edit, is_killed):
    """Let an update apply an edit, and then stop at the web service."""
    after_job = {"migrate": {"condition": "service_completed_successfully"}}
    services = {
        "api": {"image": "api:1"},
        "migrate": {**PULLED, "volumes": ["./schema.sql:/schema.sql:ro"]},
        "web": WEB
        | {"depends_on": after_job | {"api": {"condition": "service_started"}}},
    }
    ada = lab.start(services, {"schema.sql": "v1"})
    ada.must(UP)
    edit(ada, services)
    ada.compose(services)
    ada.code("v2" if is_killed else "broken")
    ada.commit()
    if is_killed:
        with kills.Kill(lambda: lab.running()["web"] == "v2") as kill:
            ada.pulumi(test_jobs.PLAIN_UP)
        assert kill.has_happened
        ada.pulumi(test_jobs.CANCEL)
    else:
        assert ada.run(UP).code
    return ada


def edit_schema(ada, services):
    """Give the mounted migration its second script."""
    ada.write("schema.sql", "v2")
