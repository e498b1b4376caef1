"""Cron expressions, read as by the library that swarm-cronjob uses."""

import datetime

import pytest

from azure_swarm.engine_api import cron

# An expression, a time, and the next three times that robfig/cron v3.0.1 gave for them.
_RECORDED = """
0 3 * * * | 27-01-01T03:00 27-01-02T03:00 27-01-03T03:00 27-01-04T03:00
*/20 9-17/4 ? * MON-fri | 27-01-01T17:20 27-01-01T17:40 27-01-04T09:00 27-01-04T09:20
5/25 1,2 * * * | 27-01-01T01:30 27-01-01T01:55 27-01-01T02:05 27-01-01T02:30
0 0 13 * fri | 27-01-07T00:00 27-01-08T00:00 27-01-13T00:00 27-01-15T00:00
0 0 */2 * fri | 27-01-06T00:00 27-01-07T00:00 27-01-08T00:00 27-01-09T00:00
0 0 */1 * fri | 27-01-06T00:00 27-01-08T00:00 27-01-15T00:00 27-01-22T00:00
0 0 31 Feb-Jun * | 27-01-01T00:00 27-03-31T00:00 27-05-31T00:00 28-03-31T00:00
0 0 29 2 * | 27-01-01T00:00 28-02-29T00:00 32-02-29T00:00 36-02-29T00:00
0 15 4 * * * | 27-01-01T00:00 27-01-01T04:15 27-01-02T04:15 27-01-03T04:15
@hourly | 27-12-31T22:30 27-12-31T23:00 28-01-01T00:00 28-01-01T01:00
@midnight | 27-01-01T00:00 27-01-02T00:00 27-01-03T00:00 27-01-04T00:00
@weekly | 27-01-01T00:00 27-01-03T00:00 27-01-10T00:00 27-01-17T00:00
@monthly | 27-01-01T00:00 27-02-01T00:00 27-03-01T00:00 27-04-01T00:00
@annually | 27-01-01T00:00 28-01-01T00:00 29-01-01T00:00 30-01-01T00:00
TZ=Asia/Kolkata @daily | 27-01-01T00:00 27-01-01T18:30 27-01-02T18:30 27-01-03T18:30
CRON_TZ=Europe/Berlin 30 2 * * * | 27-03-26T12:00 27-03-27T01:30 27-03-29T00:30 27-03-30T00:30
CRON_TZ=Europe/Berlin 30 2 * * * | 27-10-30T12:00 27-10-31T00:30 27-10-31T01:30 27-11-01T01:30
"""


def _read_time(text):
    return datetime.datetime.fromisoformat(f"20{text}Z")


@pytest.mark.parametrize("line", _RECORDED.strip().splitlines())
def test_the_times_are_those_of_the_library(line):
    expression, text = line.split(" | ")
    times = [_read_time(word) for word in text.split()]

    found = [cron.parse(expression).find_next(time) for time in times[:-1]]

    assert found == times[1:]


def test_a_day_that_does_not_exist_never_comes():
    assert cron.parse("0 0 30 2 *").find_next(_read_time("27-01-01T00:00")) is None


@pytest.mark.parametrize(
    ("expression", "text"),
    [
        ("", "five fields"),
        ("0 3 * *", "found 4"),
        ("60 * * * *", "a minute from 0 to 59, found '60'"),
        ("٣ * * * *", "a minute such as"),
        ("* 5-1 * * *", "an hour range that begins with its lower end"),
        ("* * L * *", "a day of the month from 1 to 31, found 'L'"),
        ("* * * */0 *", "a month step above 0"),
        ("* * * * 7", "a day of the week from 0 to 6 or from sun to sat"),
        ("*/10 * * * * *", "0 for the second"),
        ("@every 5m", "found '@every 5m'"),
        ("TZ=Mars/Base @daily", "a time zone"),
        ("TZ=Europe @daily", "a time zone"),
        ("TZ=../etc @daily", "a time zone"),
        ("TZ= @daily", "a time zone"),
    ],
)
def test_a_refusal_names_the_field(expression, text):
    with pytest.raises(ValueError, match=text):
        cron.parse(expression)
