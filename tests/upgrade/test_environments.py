"""What a release has deployed goes on: today's program takes nothing away, and restarts nothing.

To test one environment: `.venv/bin/python -m pytest tests/upgrade -k prod`.
"""

import pytest

from tests.upgrade import losses, project, releases


def list_environments(stacks=(), *, in_ci, of_releases=releases.IN_CI):
    """List the environments of all releases with these stacks, by default with any stack.

    All cases are long, except for the stacks `in_ci` of the releases `of_releases`.
    """
    listed = []
    for name in releases.list_environments():
        release, _, stack = name.partition("/")
        is_in_ci = release in of_releases and stack in in_ci
        if not stacks or stack in stacks:
            listed.append(
                pytest.param(name, marks=() if is_in_ci else pytest.mark.long)
            )
    return listed


ENVIRONMENTS = list_environments(in_ci=("prod", "private", "bastion", "existing-hosts"))
# An update takes longer than a preview. Together, these have most kinds of resources.
UPDATED = list_environments(
    ("dev", "private"), in_ci=("dev",), of_releases=releases.BY_FORMAT
)
# Other tests create environments with the repository's own settings.
CREATED = list_environments(("bastion", "private", "uat"), in_ci=("uat",))


@pytest.fixture
def recorded(environment):
    """What a release has deployed."""
    return releases.read(environment)


@pytest.fixture
def empty(environment, recorded, tmp_path):
    """Today's program with the settings and applications of a release, before the first `up`."""
    release, _, stack = environment.partition("/")
    files = tmp_path / "files"
    program = tmp_path / "program"
    releases.unpack_files(release, files)
    project.lay_out(program, files, stack)
    (program / f"Pulumi.{stack}.yaml").write_text(recorded.settings)
    with project.Project(program, stack).open() as opened:
        opened.add_source(release)
        yield opened


@pytest.fixture
def deployed(recorded, empty):
    """Today's program in an environment that a release has deployed."""
    empty.restore(recorded)
    return empty


def refuse(environment, lost):
    """Fail if something is lost without a reason."""
    if unstated := losses.drop_stated(environment, lost):
        pytest.fail(losses.explain(environment, unstated), pytrace=False)


@pytest.mark.parametrize("environment", ENVIRONMENTS)
def test_a_preview_takes_nothing_away(environment, recorded, deployed):
    preview = deployed.preview()

    refuse(environment, losses.list_losses(preview.steps, recorded.resources))
    assert not preview.error, preview.error


@pytest.mark.parametrize("environment", UPDATED)
def test_an_update_restarts_nothing_and_leaves_nothing_to_do(
    environment, recorded, deployed
):
    before = deployed.list_tasks()

    update = deployed.up()

    assert not update.error, update.error
    refuse(environment, losses.compare_tasks(before, deployed.list_tasks()))
    assert deployed.preview().changes == []
    refuse(
        environment,
        losses.list_losses(deployed.preview("--refresh").steps, recorded.resources),
    )
    refuse(
        environment, losses.compare_outputs(recorded.outputs, deployed.save().outputs)
    )


@pytest.mark.parametrize("environment", CREATED)
def test_the_settings_of_a_release_make_a_new_environment(empty):
    preview = empty.preview()

    assert not preview.error, preview.error
