"""A preview warns of the UDP ports that the update opens, and of no others."""

import re

from tests.edits.small_stack import SmallStack

_COMPOSE = "services: {{dns: {{image: 'dns:1', ports: [{ports}]}}}}"


def read_opened(stack):
    preview = stack.project._run("preview").stdout
    return set(re.findall(r"This update opens UDP (.+) to the whole internet", preview))


def test_only_a_port_that_is_still_closed_has_a_warning(tmp_path):
    file = tmp_path / "compose.yaml"
    with SmallStack(tmp_path).open() as stack:
        stack.configure(workers="0", applications=[f"app={file}"])
        file.write_text(_COMPOSE.format(ports="53:53/udp, 123:123"))
        assert stack.project.up().error == ""

        file.write_text(_COMPOSE.format(ports="53:53/udp, 123:123, 123:123/udp"))

        assert read_opened(stack) == {"port 123 of app_dns"}
