"""An edit changes the values that it names, and no other line."""

import pytest
import yaml

from azure_swarm.yaml_edits import Document

TEXTS = [
    "",
    "a:\n",
    "a: {}",
    "a: 007 # Bond.\nb: 'yes'\n",
    "---\na:\n    b: 1\n\n    # Why.\n    c: [1,\n      2]\n...\n",
    "a:\n  b:\n  - x: 1\n  - y\n  c: größer\n",
    "a:\n  b: |\n    one\n\n    two\n  c: >-\n    three\nd: |+\n  four\n\n",
    "a:\r\n  b:\r\n    secure: x\r\n",
    '{"a": {"b": "1", "c": null}}',
    "a: &shared\n  b: 2\nc: *shared\n",
]


@pytest.mark.parametrize("before", TEXTS)
@pytest.mark.parametrize("after", TEXTS)
def test_any_text_takes_the_values_of_any_other(before, after):
    edited = Document(before).replace(Document(after).values)

    assert yaml.safe_load(edited) == yaml.safe_load(after)


def test_comments_stay_where_they_are():
    document = Document("# Top.\na:\n  b: 1 # Why.\n\n# Next.\nc: 007\n")

    edited = document.replace(document.values | {("a", "b"): "2", ("a", "d"): "3"})

    assert edited == "# Top.\na:\n  b: 2 # Why.\n  d: 3\n\n# Next.\nc: 007\n"
