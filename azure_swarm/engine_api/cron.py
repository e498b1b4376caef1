"""Cron expressions as swarm-cronjob reads them, with Go's robfig/cron v3.

Hosts run this file too, so it needs no more than the standard library of Python 3.10.
"""

import dataclasses
import datetime
import re
import zoneinfo

_UTC = datetime.timezone.utc  # noqa: UP017
# Long enough for February 29.
_HORIZON = datetime.timedelta(days=5 * 366)
_SHORTHANDS = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
_ZONE = re.compile(r"(?:CRON_)?TZ=(.*)")
_TERM = re.compile(
    r"(?:[*?]|(?P<first>\w{1,9})(?:-(?P<last>\w{1,9}))?)(?:/(?P<step>\d{1,9}))?",
    re.ASCII,
)
_EVERY = re.compile(r"[*?](/0*1)?")


@dataclasses.dataclass(frozen=True)
class _Field:
    title: str
    lowest: int
    highest: int
    names: str = ""

    def parse(self, text: str) -> frozenset[int]:
        """Return the numbers that a list such as `1,10-20/5` stands for."""
        numbers: set[int] = set()
        for term in text.strip(",").split(","):
            match = _TERM.fullmatch(term)
            if not match:
                raise self._refuse("such as *, 5, 1-5 or */2", term)

            first = self.lowest
            last = self.highest
            if match["first"]:
                first = self._parse_number(match["first"])
            if match["last"]:
                last = self._parse_number(match["last"])
            elif match["first"] and not match["step"]:
                last = first
            step = int(match["step"] or 1)

            if first > last:
                raise self._refuse("range that begins with its lower end", term)
            if step == 0:
                raise self._refuse("step above 0", term)
            numbers.update(range(first, last + 1, step))
        return frozenset(numbers)

    def _parse_number(self, text: str) -> int:
        names = self.names.split()
        if text.lower() in names:
            return self.lowest + names.index(text.lower())
        if text.isdigit() and self.lowest <= int(text) <= self.highest:
            return int(text)

        expected = f"from {self.lowest} to {self.highest}"
        if names:
            expected += f" or from {names[0]} to {names[-1]}"
        raise self._refuse(expected, text)

    def _refuse(self, expected: str, found: str) -> ValueError:
        return ValueError(f"expected {self.title} {expected}, found {found!r}")


_MINUTE = _Field("a minute", 0, 59)
_HOUR = _Field("an hour", 0, 23)
_DAY = _Field("a day of the month", 1, 31)
_MONTH = _Field("a month", 1, 12, "jan feb mar apr may jun jul aug sep oct nov dec")
_WEEKDAY = _Field("a day of the week", 0, 6, "sun mon tue wed thu fri sat")


@dataclasses.dataclass(frozen=True)
class Schedule:
    """The minutes at which something runs, by the clock of a time zone."""

    minutes: frozenset[int]
    hours: frozenset[int]
    days: frozenset[int]
    months: frozenset[int]
    weekdays: frozenset[int]
    """Sunday is 0."""
    either_day: bool
    """True if neither field for days is `*`; then one of the two must match."""
    zone: datetime.tzinfo

    def find_next(self, after: datetime.datetime) -> datetime.datetime | None:
        """Return the first time later than `after`, in UTC, or None if none comes.

        A time that the zone's clock skips does not come, and one that it repeats comes
        twice.
        """
        moment = after.astimezone(_UTC).replace(second=0, microsecond=0)
        moment += datetime.timedelta(minutes=1)
        end = moment + _HORIZON
        while moment < end:
            clock = moment.astimezone(self.zone)
            if clock.hour not in self.hours or not self._has_day(clock):
                moment += datetime.timedelta(minutes=60 - clock.minute)
            elif clock.minute not in self.minutes:
                moment += datetime.timedelta(minutes=1)
            else:
                return moment
        return None

    def _has_day(self, date: datetime.date) -> bool:
        if date.month not in self.months:
            return False
        by_month = date.day in self.days
        by_week = date.isoweekday() % 7 in self.weekdays
        if self.either_day:
            return by_month or by_week
        return by_month and by_week


def parse(text: str) -> Schedule:
    """Read an expression such as `CRON_TZ=Europe/Berlin 0 3 * * mon-fri`.

    Raises:
        ValueError: with the field at fault, what was expected and what was found.
    """
    words = text.split()
    zone: datetime.tzinfo = _UTC
    if words and (match := _ZONE.fullmatch(words[0])):
        zone = _load_zone(match[1])
        del words[0]

    if words and words[0].startswith("@"):
        shorthand = " ".join(words)
        if shorthand not in _SHORTHANDS:
            raise ValueError(
                f"expected five fields such as '*/5 * * * *' or one of "
                f"{', '.join(_SHORTHANDS)}, found {shorthand!r}"
            )
        words = _SHORTHANDS[shorthand].split()

    if len(words) == 6:
        second = words.pop(0)
        if second not in ("0", "00"):
            raise ValueError(
                "expected 0 for the second, the first of six fields, since jobs start "
                f"on the minute, found {second!r}"
            )
    if len(words) != 5:
        raise ValueError(
            "expected five fields (minute, hour, day of the month, month, day of the "
            f"week), found {len(words)} in {text!r}"
        )

    minute, hour, day, month, weekday = words
    day_terms = f"{day},{weekday}".split(",")
    return Schedule(
        minutes=_MINUTE.parse(minute),
        hours=_HOUR.parse(hour),
        days=_DAY.parse(day),
        months=_MONTH.parse(month),
        weekdays=_WEEKDAY.parse(weekday),
        either_day=not any(map(_EVERY.fullmatch, day_terms)),
        zone=zone,
    )


def _load_zone(name: str) -> datetime.tzinfo:
    try:
        return zoneinfo.ZoneInfo(name)
    except (zoneinfo.ZoneInfoNotFoundError, ValueError, OSError) as error:
        raise ValueError(
            f"expected a time zone such as Europe/Berlin, found {name!r}"
        ) from error
