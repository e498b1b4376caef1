"""Which passphrase a sandbox keeps whose secrets may have been encrypted with the user's own."""

import pytest

from azure_swarm.migrations import format_1

pytestmark = pytest.mark.slow

# Written by pulumi 3.258.0 for the passphrase `for-azure`.
SALT = "v1:ZRSpazywuRA=:v1:NT6rD3K1+1cLbMcD:jQnJoOGexfHlmwV+bjlu3Xi/F7ozgg=="


@pytest.mark.parametrize(
    ("own", "users", "kept"),
    [
        ("random", "for-azure", "for-azure"),
        ("for-azure", "another", "for-azure"),
        ("random", "another", "random"),
    ],
)
def test_a_sandbox_keeps_the_passphrase_that_fits_its_secrets(
    tmp_path, own, users, kept
):
    (tmp_path / "project").mkdir()
    (tmp_path / "project/Pulumi.dev.yaml").write_text(
        f"config: {{}}\nencryptionsalt: {SALT}\n"
    )
    (tmp_path / "passphrase").write_text(f"{own}\n")

    format_1.recover_passphrase(tmp_path, users)

    assert (tmp_path / "passphrase").read_text() == f"{kept}\n"
    assert (tmp_path / "passphrase-fits").exists() is (kept == "for-azure")


def test_a_sandbox_without_secrets_keeps_its_own(tmp_path):
    (tmp_path / "passphrase").write_text("random\n")

    format_1.recover_passphrase(tmp_path, "for-azure")

    assert (tmp_path / "passphrase").read_text() == "random\n"
