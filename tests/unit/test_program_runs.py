"""A value that lasts for one run of a program."""

from azure_swarm import program_runs, testing


def test_each_program_of_a_process_gets_a_value_of_its_own():
    get = program_runs.once(list)
    seen = []

    def program():
        get().append("declared")
        seen.append(list(get()))

    testing.deploy(program)
    testing.deploy(program)

    assert seen == [["declared"], ["declared"]]
