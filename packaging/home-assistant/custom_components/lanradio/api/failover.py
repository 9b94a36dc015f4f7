"""The choice of the computer that serves a client.

Every computer of a site gives the same answers. The client stays with one until a
request or the event stream fails there, and then takes the first that responds.
"""

import asyncio
from collections.abc import Callable, Iterable

import aiohttp

from .errors import LanradioError, NotSentError, PasswordError, UnsupportedError
from .models import Site
from .node import Node

# Attempts start this far apart, as in RFC 8305, so that dead computers cost little
# time and a large site is not asked all at once.
STAGGER_S = 0.1

# If no computer will serve, these errors tell the user more than a timeout does.
TELLING_ERRORS = (PasswordError, UnsupportedError)


class Failover:
    """The current computer, and the search for its successor."""

    def __init__(
        self,
        session: aiohttp.ClientSession,
        password: str | None,
        urls: Callable[[], Iterable[str]],
        is_own_site: Callable[[Site], bool],
    ) -> None:
        """Choose among `urls`, any of which may have passed to another site."""
        self._session = session
        self._password = password
        self._urls = urls
        self._is_own_site = is_own_site
        self._node: Node | None = None
        self._lock = asyncio.Lock()

    async def connect(self) -> Site:
        """Choose a computer, and return its report."""
        return await self._search(last=None)

    async def node(self) -> Node:
        """Return the current computer, or choose one if it has been abandoned."""
        async with self._lock:
            while self._node is None or self._node.is_abandoned:
                await self._search(last=self._node.url if self._node else None)
            return self._node

    async def _search(self, last: str | None) -> Site:
        urls = sorted(dict.fromkeys(self._urls()), key=lambda url: url == last)
        attempts = [
            asyncio.create_task(self._attempt(url, index * STAGGER_S))
            for index, url in enumerate(urls)
        ]
        errors: list[LanradioError] = []
        try:
            for attempt in asyncio.as_completed(attempts):
                try:
                    self._node, site = await attempt
                except LanradioError as error:
                    errors.append(error)
                else:
                    return site
        finally:
            for task in attempts:
                task.cancel()
        for kind in TELLING_ERRORS:
            for failure in errors:
                if isinstance(failure, kind):
                    raise failure
        raise NotSentError(str(errors[0]) if errors else "no address is known")

    async def _attempt(self, url: str, delay_s: float) -> tuple[Node, Site]:
        await asyncio.sleep(delay_s)
        node = Node(self._session, url, self._password)
        site = await node.get_site()
        # Only our own site accepts our password.
        if not (self._password and site.has_passphrase) and not self._is_own_site(site):
            raise NotSentError(f"{url} belongs to another site")
        return node, site
