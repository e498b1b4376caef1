"""The settings of the stand-in for Let's Encrypt."""

import pytest

from azure_swarm.providers import kit
from azure_swarm.sandbox import acme, home


@pytest.mark.parametrize(
    ("variables", "seconds"),
    [({}, 90 * 86_400), ({"SANDBOX_CERTIFICATE_SECONDS": "90"}, 90)],
)
def test_certificates_last_as_long_as_the_user_says(tmp_path, variables, seconds):
    sandbox = home.find_home(variables, tmp_path)

    assert acme.read_lifetime(sandbox.certificate_seconds) == seconds


@pytest.mark.parametrize("text", ["0", "-1", "90s", "1.5", "9" * 10])
def test_a_lifetime_that_is_no_number_of_seconds_is_refused(text):
    with pytest.raises(kit.ResourceError, match=r"^SANDBOX_CERTIFICATE_SECONDS must"):
        acme.read_lifetime(text)
