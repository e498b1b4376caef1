"""What compose files are told about their published ports."""

from azure_swarm import compose, hints


def test_the_command_for_a_closed_port_is_spelt_as_ours_was_called(monkeypatch):
    monkeypatch.setenv(hints.VARIABLE, "")
    hints.Hints("prod", program=hints.SCRIPT).publish()
    port = compose.PublishedPort("db", 5432, 5432, "tcp", "ingress", "127.0.0.1")

    command = port.make_forward_command("db")

    assert command == "azure-swarm forward --service db --port 5432 -s prod"
