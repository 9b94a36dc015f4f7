"""Stations as Home Assistant's sources and groups."""

from itertools import count
import re

from .api import MAIN_STATION, Room, Site

# The web page's name for the unnamed station.
MAIN_SOURCE = "Main"
# A station's name can have 64 bytes. The rest is for the ending that is added here.
ROOM_NAME_BYTES = 48


def source_of(site: Site, station: str) -> str:
    """Return the name under which a station is listed as a source."""
    if station == MAIN_STATION:
        return MAIN_STATION if site.station(MAIN_SOURCE) else MAIN_SOURCE
    listed = site.station(station)
    return listed.name if listed else station


def sources(site: Site) -> dict[str, str]:
    """Return the stations by the names of their sources, the unnamed one first."""
    names = [MAIN_STATION, *(station.name for station in site.stations)]
    return {source_of(site, name): name for name in names}


def may_reach_rooms(site: Site, station: str) -> bool:
    """Return whether new music on a station may be heard in a room that is on.

    A room that nobody has moved borrows a station until the main one is on air. The
    report does not tell such a room from one that was moved there.
    """
    reached = [station]
    on_air = [listed.name for listed in site.stations if listed.on_air]
    if station == MAIN_STATION and station not in on_air:
        reached += [name for name in on_air if not is_own_station(site, name)]
    return any(map(site.is_heard, reached))


def own_station(site: Site, room: Room) -> str:
    """Return a station on which a room can play alone, named as the web page does.

    The site remembers every name for ever, so the same few are used again.
    """
    names = (_own_name(room) + (f" {n}" if n > 1 else "") for n in count(1))
    return next(name for name in names if not site.is_heard(name))


def is_own_station(site: Site, name: str) -> bool:
    """Return whether `own_station` can give this name to one of the rooms."""
    unnumbered = re.sub(r" \d+$", "", name).lower()
    return any(unnumbered == _own_name(room).lower() for room in site.rooms)


def _own_name(room: Room) -> str:
    stem = room.name.encode()[:ROOM_NAME_BYTES].decode(errors="ignore").strip()
    return f"{stem} music"
