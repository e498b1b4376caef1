"""compose-go reads the override file that `init` writes, and merges it as we do."""

import pytest

from azure_swarm.scaffold import choices
from tests.client import compose_files, compose_runs
from tests.unit.scaffold import repository, test_adaptation

CASES = {
    "adapted": (test_adaptation.DEVELOPMENT, test_adaptation.SECTIONS),
    "no mounts": ({"web": test_adaptation.WEB, "migrate": {"build": "."}}, {}),
    "extended Dockerfile": (
        {"web": {"build": {"context": "php", "target": "dev"}, "volumes": [".:/app"]}},
        {},
    ),
}


@pytest.mark.parametrize("answers", ["typed", "open", "uncommented"])
@pytest.mark.parametrize("case", CASES)
def test_compose_accepts_the_override_file(tmp_path, case, answers):
    services, sections = CASES[case]
    repo = repository.Repository(tmp_path)
    repo.write(
        {
            "php/Dockerfile": "FROM php AS dev\nCOPY a \\\n b /c/\nRUN echo $HOME",
            ".env": "A=1",
        }
    )
    ask = repository.press_enter if answers == "typed" else choices.ask_nobody
    repo.plan(services, ask, sections)
    if answers == "uncommented":
        repo.enable_suggestions()

    (result,) = compose_runs.compare(
        [compose_files.Case(case, repo.files)], repo.folder
    )

    assert result == compose_runs.Result(accepted=True, differences=[])
