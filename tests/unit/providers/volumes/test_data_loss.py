"""Which of the swarm's hosts an update removes."""

from azure_swarm.providers.swarm.volumes import data_loss


def test_replaced_and_removed_hosts_leave_but_not_those_that_others_have_added():
    planned = ["manager-0-bbbbbb", "worker-0-aaaaaa"]
    names = [*planned, "manager-0-aaaaaa", "worker-1-aaaaaa", "theirs"]
    nodes = [{"Description": {"Hostname": name}} for name in names]

    leaving = data_loss.list_leaving(nodes, ["worker-1-aaaaaa"], planned)

    assert leaving == ["manager-0-aaaaaa", "worker-1-aaaaaa"]
