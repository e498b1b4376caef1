"""A service that fails keeps away only those that name it in `depends_on`."""

import contextlib

from tests.edits import plans
from tests.edits.memory_project import MemoryProject


def test_the_entry_comes_last_whatever_became_of_the_others(tmp_path):
    once = {"restart_policy": {"condition": "none"}}
    services = {
        "proxy": {"image": "box:1", "ports": ["80:80"], "deploy": {"mode": "global"}},
        "web": {"image": "box:1"},
        "newsletter": {"image": "broken:1", "deploy": once},
        "mailer": {"image": "box:1", "depends_on": ["newsletter"]},
    }
    plan = plans.Plan(services, workers={"worker-0": {}})

    with contextlib.closing(MemoryProject(tmp_path, plan)) as project:
        run = project.up("--continue-on-error", "--skip-preview")
        created = [name for kind, name in project.list_objects() if kind == "services"]

    assert run.code != 0
    assert sorted(created) == ["shop_newsletter", "shop_proxy", "shop_web"]
    assert created[-1] == "shop_proxy"
