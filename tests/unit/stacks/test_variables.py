"""The setting `variables`, from a stack's file to the services."""

import pytest

from tests.unit.stacks import environments

_VALUE = "a string, a whole number, true or false (put '1.10' or a date in quotes)"


@pytest.fixture
def deploy(tmp_path):
    """Return the variables of the one service that a stack with these settings has."""

    def deploy(environment, **variables):
        file = tmp_path / "compose.yaml"
        file.write_text(
            f"version: '3.8'\nservices: {{a: {{image: x, environment: {environment}}}}}"
        )
        (tmp_path / ".env").write_text("DOMAIN=dev.example\nURL=https://${HOST}\nA=1\n")
        deployed = environments.deploy_changed(
            "dev", applications=[f"web={file}"], variables=variables
        )
        spec = deployed.one("swarm:index:Service").inputs["spec"]
        return spec["TaskTemplate"]["ContainerSpec"]["Env"]

    return deploy


def test_the_setting_overrides_dotenv(deploy, caplog):
    found = deploy(
        "[A, D=$DOMAIN, ON, PORT=$PORT, URL]",
        DOMAIN="$hop.example",
        HOST="h",
        ON=True,
        PORT=80,
    )

    assert found == ["A=1", "D=$hop.example", "ON=true", "PORT=80", "URL=https://h"]
    assert "variable" not in caplog.text


def test_the_preview_names_both_ends_of_a_misspelt_name(deploy, caplog):
    deploy("[A=$MAIL]", MIAL="x")

    assert "variables.MIAL has no effect: no compose file uses it." in caplog.text
    assert "environment[0] uses the variable MAIL, which is not set." in caplog.text


@pytest.mark.parametrize(
    ("variables", "refusal"),
    [
        ({"TAG": 1.1}, f"['TAG'] must be {_VALUE}; got 1.1."),
        ({"TAG": None}, f"['TAG'] must be {_VALUE}; got nothing."),
        (
            {"DAY": "2027-01-01 00:00:00 +0000 UTC"},
            f"['DAY'] must be {_VALUE}; got '2027-01-01 00:00:00 +0000 UTC'.",
        ),
        ({"$A": "x"}, " must be a map with names such as 'DOMAIN'; got '$A'."),
    ],
)
def test_what_would_not_arrive_as_it_was_typed_is_refused(variables, refusal):
    config = environments.make_config("dev", variables=variables)

    assert environments.refusal_of_settings("dev", config) == (
        f"Pulumi.dev.yaml: azure-swarm:variables{refusal}"
    )
