"""Which device each room has, as speakers are replaced, paired and separated.

A room has no lasting id, so the config entry remembers the speakers of each device.
A device follows those speakers and their successors. Its key never changes.
"""

from collections.abc import Container
from dataclasses import dataclass
from itertools import count

from .api import Room, Site

# The ids of speakers, each with those of the speakers that it has replaced.
type Lineage = dict[str, list[str]]


@dataclass(frozen=True)
class KnownRoom:
    """A device's room, as it was last reported."""

    key: str
    name: str | None
    speakers: Lineage


class Succession:
    """Matches the known rooms with those of a new report."""

    def __init__(self, site: Site, known: list[KnownRoom]) -> None:
        """Take the known rooms in the order of their age, the oldest first."""
        self._site = site
        self._known = known
        self._replaced = {
            speaker: replaced
            for old in known
            for speaker, replaced in old.speakers.items()
            if replaced
        }
        self._successors = {old.key: self._successor_of(old) for old in known}

    def rooms(self) -> dict[str, Room]:
        """Return the reported rooms by the keys of their devices."""
        return {self._key_of(room): room for room in self._site.rooms}

    def has_successor(self, old: KnownRoom) -> bool:
        """Return whether a known room is now a reported room, or part of one."""
        return self._successors[old.key] is not None

    def lineage(self, room: Room) -> Lineage:
        """Return what to remember of a room."""
        return {speaker.id: list(speaker.replaces) for speaker in room.speakers}

    def _successor_of(self, old: KnownRoom) -> Room | None:
        """Return what has become of a room.

        When a pair is separated, its device returns to the speaker for which it was
        made. After a replacement, the device stays with the room's name instead.
        """
        related = [room for room in self._site.rooms if self._continues(old, room)]
        named = [room for room in related if room.name == old.name]
        original = [room for room in related if old.key in room.speaker_ids]
        is_inherited = any(old.speakers.values())
        preferred = named + original if is_inherited else original + named
        return next(iter(preferred + related), None)

    def _continues(self, old: KnownRoom, room: Room) -> bool:
        if old.speakers.keys() & {*room.speaker_ids, *self._newly_replaced(room)}:
            return True
        # A former speaker that returns alone knows nothing of its successor.
        former = {old.key}.union(*old.speakers.values())
        return room.name == old.name and not former.isdisjoint(room.speaker_ids)

    def _key_of(self, room: Room) -> str:
        """Return the key of the room that this one replaces, or else its oldest."""
        merged = [old for old in self._known if self._successors[old.key] is room]
        for speaker in self._newly_replaced(room):
            for old in merged:
                if speaker in old.speakers:
                    return old.key
        return merged[0].key if merged else _new_key(room, self._successors)

    def _newly_replaced(self, room: Room) -> list[str]:
        """Count each replacement once, since the old computer may get another room."""
        return [
            predecessor
            for speaker in room.speakers
            for predecessor in speaker.replaces
            if predecessor not in self._replaced.get(speaker.id, [])
        ]


def _new_key(room: Room, taken: Container[str]) -> str:
    """Return the room's id, numbered if its speaker has left a device behind."""
    keys = (room.id + (f"-{n}" if n > 1 else "") for n in count(1))
    return next(key for key in keys if key not in taken)
