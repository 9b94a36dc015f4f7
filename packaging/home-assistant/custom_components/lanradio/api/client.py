"""The requests to a site, which survive the loss of the computer that serves them."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from http import HTTPStatus
from pathlib import Path
import secrets
import time
from typing import Any
from urllib.parse import quote

from .errors import (
    LanradioError,
    NotSentError,
    PasswordError,
    RefusedError,
    UnreachableError,
)
from .failover import Failover
from .models import Bells, Json, Room, Site
from .node import API, Node

# A request is repeated for this long, which outlasts a takeover. A later command
# would surprise its sender.
RETRY_FOR_S = 15
RETRY_DELAY_S = 0.25
# A stream that has not started by then is of no use.
START_TIMEOUT_S = 20
# Every computer lists an upload within this time.
LISTING_TIMEOUT_S = 15


class Client:
    """The API of a whole site."""

    def __init__(self, failover: Failover) -> None:
        """Send requests to the computer that `failover` chooses."""
        self._failover = failover

    async def connect(self) -> Site:
        """Choose a computer, and return its report."""
        return await self._failover.connect()

    async def follow(self, on_site: Callable[[Site], None]) -> None:
        """Report the site and every change. Raise once no computer will serve."""
        while True:
            node = await self._failover.node()
            try:
                await node.follow(on_site)
            except UnreachableError, PasswordError:
                # The next round tells whether the other computers fail as well.
                pass
            finally:
                node.abandon()
            await asyncio.sleep(RETRY_DELAY_S)

    async def tune(self, room: Room, station: str, *, is_new: bool) -> None:
        """Move a room to a station, until the opening hours it leaves start or end.

        A new station ends once no room needs it.
        """
        await self._command(
            "site/tune",
            room=room.id,
            station=station,
            temporary=True,
            temporary_station=is_new,
        )

    async def switch(self, room: Room, *, on: bool) -> None:
        """Switch a room off, or on again with the station that it had."""
        await self._command("site/tune", room=room.id, off=not on)

    async def set_volume(self, room: Room, percent: int) -> None:
        """Set the volume of a room, which also unmutes it."""
        await self._command("site/volume", room=room.id, percent=percent)

    async def mute(self, room: Room, *, muted: bool) -> None:
        """Mute or unmute a room."""
        await self._command("site/volume", room=room.id, muted=muted)

    async def control(self, station: str, command: str, **fields: Any) -> None:
        """Send a playback command to a station."""
        await self._command(_path_of(station, command), **fields)

    async def get_repeat(self, station: str) -> str:
        """Return a station's repeat mode."""
        queue = await self.get(_path_of(station, "queue"), limit="0")
        return str(queue["repeat"])

    async def enqueue(self, station: str, choice: Json, when: str) -> None:
        """Add music to a station's queue. Guests' wishes stay."""
        await self.control(station, "enqueue", **choice, when=when, keep_wishes=True)

    async def keep_song(self, path: Path) -> str | None:
        """Upload a file to the library, and return its id, or None without space."""
        size_bytes = (await asyncio.to_thread(path.stat)).st_size

        async def upload(node: Node) -> str | None:
            space = await node.get("library/uploads", {"limit": "1"})
            if not space["lasting"] or space["free_bytes"] < size_bytes:
                return None
            with await asyncio.to_thread(lambda: path.open("rb")) as file:
                query = [("name", path.name)]
                kept = await node.upload("library/uploads/add", query, file)
            return str(kept["id"])

        # A song's id comes from its content, so a second upload adds nothing.
        return await self._send(upload)

    async def enqueue_upload(self, station: str, song: str, when: str) -> None:
        """Add a new song, as soon as the station's computer has heard of it."""
        give_up_at = time.monotonic() + LISTING_TIMEOUT_S
        while True:
            try:
                return await self.enqueue(station, {"songs": [song]}, when)
            except RefusedError as error:
                is_unknown = error.code in ("not_in_library", "music_unavailable")
                if not is_unknown or time.monotonic() > give_up_at:
                    raise
            await asyncio.sleep(RETRY_DELAY_S)

    async def play_stream(self, station: str, url: str) -> bool:
        """Interrupt the queue for a URL, and return whether it has started.

        On an idle station, `enqueue` reports only a failure within a second. After
        any failure, the queue continues.
        """
        path = _path_of(station, "enqueue")
        added = await self._command(path, address=url, when="now")
        give_up_at = time.monotonic() + START_TIMEOUT_S
        while time.monotonic() < give_up_at:
            await asyncio.sleep(RETRY_DELAY_S)
            queue = await self.get(_path_of(station, "queue"), around="1")
            states = {song["id"]: song["state"] for song in queue["songs"]}
            match states.get(added["first"]):
                case None:
                    return False
                case "played":
                    return True
                case "playing" if queue["position_ms"]:
                    return True
        return False

    async def announce(
        self, rooms: Iterable[Room], sound: bytes, *, chime: bool
    ) -> list[str]:
        """Play a sound in these rooms, and return lanradio's warnings."""
        query = [("room", speaker) for room in rooms for speaker in room.speaker_ids]
        if chime:
            query.append(("chime", ""))
        # An announcement has no id, so a second copy would play too.
        response = await self._send(
            lambda node: node.upload("announce", query, sound), is_repeatable=False
        )
        return list(response["warnings"])

    async def get_bells(self) -> Bells:
        """Return whether today's bells are silenced."""
        return Bells.from_json(await self.get("schedule"))

    async def silence_bells(self, *, silent: bool) -> None:
        """Silence today's bells, or bring them back."""
        await self._command("schedule/silence", on=silent)

    async def get(self, path: str, /, **query: str) -> Json:
        """Read a route below the API's root, such as one of the library's."""
        return await self._send(lambda node: node.get(path, query))

    async def get_cover(self, cover: str) -> tuple[bytes, str]:
        """Return the picture that a `cover` field names, and its content type."""
        return await self._send(lambda node: node.get_image(cover.removeprefix(API)))

    async def _command(self, path: str, **fields: Any) -> Json:
        # All attempts share one id, so a station carries the command out once. The
        # site's commands set absolute values, which may safely be set twice.
        body = {**fields, "id": secrets.token_hex(8)}
        return await self._send(lambda node: node.post(path, body))

    async def _send[T](
        self, request: Callable[[Node], Awaitable[T]], *, is_repeatable: bool = True
    ) -> T:
        """Make a request, and repeat it while another attempt may succeed."""
        give_up_at = time.monotonic() + RETRY_FOR_S
        while True:
            node = await self._failover.node()
            try:
                return await _with_password_check(request, node)
            except LanradioError as error:
                if isinstance(error, UnreachableError | PasswordError):
                    node.abandon()
                may_repeat = _was_ignored(error) or (is_repeatable and _may_pass(error))
                if not may_repeat or time.monotonic() > give_up_at:
                    raise
            await asyncio.sleep(RETRY_DELAY_S)


def _path_of(station: str, route: str) -> str:
    return f"stations/{quote(station, safe='')}/{route}"


async def _with_password_check[T](
    request: Callable[[Node], Awaitable[T]], node: Node
) -> T:
    """Make a request, and find out whether a wrong password made us a guest."""
    try:
        return await request(node)
    except RefusedError as error:
        if error.status == HTTPStatus.FORBIDDEN:
            await node.get_site()
        raise


def _was_ignored(error: LanradioError) -> bool:
    """Return whether the request has certainly not been carried out."""
    return isinstance(error, NotSentError | PasswordError)


def _may_pass(error: LanradioError) -> bool:
    """Return whether the cause of the error may be gone at the next attempt."""
    if isinstance(error, RefusedError):
        return error.status == HTTPStatus.SERVICE_UNAVAILABLE
    return isinstance(error, UnreachableError)
