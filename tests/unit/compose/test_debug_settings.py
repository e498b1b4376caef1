"""The environment variables that count as debug settings."""

import pytest

from azure_swarm.compose import debug_settings


@pytest.mark.parametrize(
    ("name", "value", "replacement"),
    [
        ("APP_DEBUG", "true", "false"),
        ("DEBUG", "True", "False"),
        ("DJANGO_DEBUG", "On", "Off"),
        ("FLASK_DEBUG", "1", "0"),
        ("APP_ENV", "local", "production"),
        ("ASPNETCORE_ENVIRONMENT", "Development", "Production"),
        ("DJANGO_SETTINGS_MODULE", "shop.settings.dev", "shop.settings.production"),
    ],
)
def test_a_debug_setting_has_a_production_value(name, value, replacement):
    assert debug_settings.choose_replacements({name: value}) == {name: replacement}


def test_similar_variables_are_not_debug_settings():
    variables = {
        "APP_DEBUG": "false",
        "DEBUG": None,
        "DEBUG_PORT": "1",
        "NODE_ENV": "production",
        "APP_ENV": "devices",
        "VIRTUAL_ENV": "/usr/local",
        "STORAGE": "local",
    }

    assert debug_settings.choose_replacements(variables) == {}
