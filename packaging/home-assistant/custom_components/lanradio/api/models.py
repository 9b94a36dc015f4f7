"""The parts of the site's report and of the timetable that the client uses."""

from dataclasses import dataclass
from datetime import UTC, datetime, time, timedelta
from typing import Any, Self

type Json = dict[str, Any]

# Requests call the unnamed station this, and responses call it null.
MAIN_STATION = "-"


@dataclass(frozen=True, kw_only=True)
class Speaker:
    """One listening program."""

    id: str
    online: bool
    version: str | None
    page: str | None
    # The speakers whose place this one has taken, the oldest first.
    replaces: tuple[str, ...]

    @classmethod
    def from_json(cls, speaker: Json) -> Self:
        """Parse a speaker of the site's report."""
        return cls(
            id=speaker["id"],
            online=speaker["online"],
            version=speaker["version"],
            page=speaker["page"],
            replaces=tuple(speaker["replaces"]),
        )


@dataclass(frozen=True, kw_only=True)
class Room:
    """One speaker, or several that share a name."""

    id: str
    name: str
    online: bool
    off: bool
    movable: bool
    # While the room is off, this is the station to which it returns.
    station: str
    volume_percent: int | None
    muted: bool
    speakers: tuple[Speaker, ...]

    @classmethod
    def from_json(cls, room: Json) -> Self:
        """Parse a room of the site's report."""
        station, last_station = room["station"], room["last_station"]
        return cls(
            id=room["id"],
            name=room["name"],
            online=room["online"],
            off=room["off"],
            movable=room["movable"],
            station=(last_station if room["off"] else station) or MAIN_STATION,
            volume_percent=room["volume_percent"],
            muted=room["muted"],
            speakers=tuple(map(Speaker.from_json, room["speakers"])),
        )

    @property
    def speaker_ids(self) -> list[str]:
        """Return the ids of the room's speakers."""
        return [speaker.id for speaker in self.speakers]

    def plays(self, station: str) -> bool:
        """Return whether the room is running, switched on and tuned to a station."""
        return self.online and self.is_tuned_to(station)

    def is_tuned_to(self, station: str) -> bool:
        """Return whether the room is switched on and tuned to a station."""
        return not self.off and _is_same_name(self.station, station)


@dataclass(frozen=True, kw_only=True)
class NowPlaying:
    """The song, radio or live sound that a station plays."""

    title: str
    artist: str
    album: str
    cover: str | None
    position_ms: int | None
    position_at: datetime
    is_advancing: bool
    duration_ms: int | None

    @classmethod
    def from_json(cls, playing: Json) -> Self:
        """Parse a report that has just arrived."""
        return cls(
            title=playing["title"],
            artist=playing["artist"],
            album=playing["album"],
            cover=playing["cover"],
            position_ms=playing["position_ms"],
            position_at=datetime.now(UTC),
            is_advancing=playing["advancing"],
            duration_ms=playing["duration_ms"],
        )


@dataclass(frozen=True, kw_only=True)
class Station:
    """A queue, which any number of rooms play in step."""

    name: str
    on_air: bool
    paused: bool
    now_playing: NowPlaying | None

    @classmethod
    def from_json(cls, station: Json) -> Self:
        """Parse a station of the site's report."""
        playing = station["now_playing"]
        return cls(
            name=station["name"] or MAIN_STATION,
            on_air=station["on_air"],
            paused=station["paused"],
            now_playing=NowPlaying.from_json(playing) if playing else None,
        )


@dataclass(frozen=True, kw_only=True)
class Problem:
    """An entry in the list of problems."""

    code: str
    level: str
    room: str | None
    since: str
    text: str
    remedy: str

    @classmethod
    def from_json(cls, problem: Json) -> Self:
        """Parse a problem of the site's report."""
        return cls(
            code=problem["code"],
            level=problem["level"],
            room=problem["room"],
            since=problem["since"],
            text=problem["text"],
            remedy=problem["remedy"],
        )


@dataclass(frozen=True, kw_only=True)
class Site:
    """The rooms, stations and problems of a building."""

    id: str | None
    former_ids: tuple[str, ...]
    name: str | None
    has_passphrase: bool
    rooms: tuple[Room, ...]
    stations: tuple[Station, ...]
    problems: tuple[Problem, ...]
    timetable_revision: int
    has_rules: bool
    clock_trusted: bool

    @classmethod
    def from_json(cls, site: Json) -> Self:
        """Parse the site's report."""
        return cls(
            id=site["id"],
            former_ids=tuple(site["former_ids"]),
            name=site["name"],
            has_passphrase=site["key"],
            rooms=tuple(map(Room.from_json, site["rooms"])),
            stations=tuple(map(Station.from_json, site["stations"])),
            problems=tuple(map(Problem.from_json, site["problems"])),
            timetable_revision=site["timetable"]["revision"],
            has_rules=site["timetable"]["rules"] > 0,
            clock_trusted=site["timetable"]["clock"]["trusted"],
        )

    @property
    def ids(self) -> tuple[str, ...]:
        """Return every id that the site has or has had."""
        return self.former_ids if self.id is None else (self.id, *self.former_ids)

    @property
    def speakers(self) -> dict[str, Speaker]:
        """Return the speakers of all rooms by their ids."""
        return {speaker.id: speaker for room in self.rooms for speaker in room.speakers}

    def room_of(self, speaker_id: str) -> Room | None:
        """Return the room that has this speaker."""
        return next(
            (room for room in self.rooms if speaker_id in room.speaker_ids), None
        )

    def is_heard(self, station: str) -> bool:
        """Return whether any room plays this station."""
        return any(room.plays(station) for room in self.rooms)

    def station(self, name: str) -> Station | None:
        """Return the station of this name, if it is listed."""
        return next(
            (station for station in self.stations if _is_same_name(station.name, name)),
            None,
        )


@dataclass(frozen=True, kw_only=True)
class Bells:
    """Whether today's bells are silenced."""

    # None while the site does not know the date.
    silent_today: bool | None
    until_midnight: timedelta | None

    @classmethod
    def from_json(cls, schedule: Json) -> Self:
        """Parse the timetable."""
        if schedule["today"] is None:
            return cls(silent_today=None, until_midnight=None)
        now = datetime.fromisoformat(schedule["clock"]["now"])
        midnight = datetime.combine(now.date() + timedelta(days=1), time(), now.tzinfo)
        return cls(
            silent_today=schedule["today"] in schedule["silent_days"],
            until_midnight=midnight - now,
        )


def _is_same_name(first: str, second: str) -> bool:
    return first.lower() == second.lower()
