"""Uses python-mpd2 as Home Assistant does.

It reads the state, waits for a change, and reads it again. Each state is printed as
an event.
"""

import asyncio
import itertools
import json
import os
import sys
import time

from mpd.asyncio import MPDClient

numbers = itertools.count(1)


async def tell(client, event):
    state = {
        "t_us": time.monotonic_ns() // 1000,
        "at": time.strftime("%FT%T%z"),
        "event": event,
        "number": next(numbers),
        "status": await client.status(),
        "song": await client.currentsong(),
    }
    print(json.dumps(state), flush=True)


async def ask(client):
    """Commands that come by standard input."""
    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(
        lambda: asyncio.StreamReaderProtocol(lines), sys.stdin
    )
    while line := (await lines.readline()).decode().split():
        await getattr(client, line[0])(*line[1:])


async def main():
    client = MPDClient()
    await client.connect(os.environ["MPD_HOST"], int(os.environ["MPD_PORT"]))
    assert {"readpicture", "albumart"} <= set(await client.commands())
    assert await client.listplaylists() == []
    await tell(client, "connected")
    asking = asyncio.create_task(ask(client))
    async for changed in client.idle():
        for subsystem in changed:
            await tell(client, subsystem)
    await asking


asyncio.run(main())
