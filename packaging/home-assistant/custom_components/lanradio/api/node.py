"""HTTP requests to one computer of a site."""

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from http import HTTPStatus
import json
import time
from typing import Any, BinaryIO

import aiohttp
from aiohttp import hdrs
from aiohttp.http_exceptions import HttpProcessingError
from yarl import URL

from .errors import (
    NotSentError,
    PasswordError,
    RefusedError,
    UnreachableError,
    UnsupportedError,
)
from .models import Json, Site

# A computer without power refuses nothing, so only timeouts reveal it. This one
# allows for one lost SYN, which is repeated after a second.
CONNECT_TIMEOUT_S = 2
# The event stream has an event at least every 5 s.
STREAM_TIMEOUT_S = 7
# A request for artwork may wait its turn for a minute.
RESPONSE_TIMEOUT_S = 70
# The site's report comes from memory, so a computer that is slower is of no use.
REPORT_TIMEOUT_S = 5
# An open stream outlives its password, so the password is checked this often.
PASSWORD_CHECK_S = 30
# The largest artwork has 16 MiB, and all other responses are smaller.
MAX_RESPONSE_BYTES = 17 << 20

API = "/api/v1/"


class Node:
    """The API of one computer, until that computer is abandoned."""

    def __init__(
        self, session: aiohttp.ClientSession, url: str, password: str | None
    ) -> None:
        """Prepare requests to the computer at `url`."""
        self.url = url
        self._session = session
        self._headers = {hdrs.AUTHORIZATION: f"Bearer {password}"} if password else {}
        self.is_abandoned = False
        self._deadlines: set[asyncio.Timeout] = set()

    def abandon(self) -> None:
        """Fail all running and future requests, instead of letting each time out."""
        self.is_abandoned = True
        for deadline in self._deadlines:
            if not deadline.expired():
                deadline.reschedule(0)

    async def get_site(self) -> Site:
        """Return the site, after checking the password if it needs one."""
        try:
            async with asyncio.timeout(REPORT_TIMEOUT_S):
                site = self._parse_site(await self.get("site"))
                # A site with guests takes a wrong password for a guest's request.
                if site.has_passphrase and not await self.is_staff():
                    raise PasswordError(f"{self.url} did not accept the password")
        except TimeoutError as error:
            raise UnreachableError(f"{self.url} did not respond") from error
        except RefusedError as error:
            if error.status == HTTPStatus.NOT_FOUND:
                raise self._unsupported() from error
            raise
        return site

    async def is_staff(self) -> bool:
        """Return whether this client may send commands."""
        return (await self.get("me")).get("role") == "staff"

    async def follow(self, on_site: Callable[[Site], None]) -> None:
        """Report the site, and then every change, until the stream ends."""
        checked_at = time.monotonic()
        # The stream also has the queue, of which no song is needed.
        query = {"site": "", "limit": "0"}
        async with self._request(
            hdrs.METH_GET, "events", STREAM_TIMEOUT_S, params=query
        ) as response:
            event = b""
            while line := await response.content.readline(
                max_line_length=MAX_RESPONSE_BYTES
            ):
                field, _, value = line.partition(b":")
                if field == b"event":
                    event = value.strip()
                elif field == b"data" and event == b"site":
                    on_site(self._parse_site(self._parse(value)))
                if time.monotonic() - checked_at > PASSWORD_CHECK_S:
                    await self.get_site()
                    checked_at = time.monotonic()

    async def get(self, path: str, query: Mapping[str, str] | None = None) -> Json:
        """Read a route. Paths are URL-encoded, and relative to the API's root."""
        async with self._request(hdrs.METH_GET, path, params=query) as response:
            return self._parse(await self._read(response))

    async def get_image(self, path: str) -> tuple[bytes, str]:
        """Return a picture and its content type."""
        async with self._request(hdrs.METH_GET, path) as response:
            if response.content_type not in ("image/jpeg", "image/png", "image/webp"):
                raise RefusedError(response.status, "the artwork is not a picture")
            return await self._read(response), response.content_type

    async def post(self, path: str, body: Json) -> Json:
        """Send a command."""
        async with self._request(hdrs.METH_POST, path, json=body) as response:
            return self._parse(await self._read(response))

    async def upload(
        self, path: str, query: list[tuple[str, str]], file: bytes | BinaryIO
    ) -> Json:
        """Send a file."""
        body = aiohttp.get_payload(file, content_type="application/octet-stream")
        # aiohttp would repeat a PUT by itself.
        async with self._request(
            hdrs.METH_POST, path, params=query, data=body
        ) as response:
            return self._parse(await self._read(response))

    @asynccontextmanager
    async def _request(
        self,
        method: str,
        path: str,
        silence_s: float = RESPONSE_TIMEOUT_S,
        **options: Any,
    ) -> AsyncIterator[aiohttp.ClientResponse]:
        """Yield a successful response, and turn all failures into our errors."""
        # A request may still start after a shutdown has closed the session.
        if self.is_abandoned or self._session.closed:
            raise NotSentError(f"{self.url} cannot be reached")
        deadline = asyncio.timeout(None)
        try:
            async with deadline:
                self._deadlines.add(deadline)
                async with self._session.request(
                    method,
                    URL(self.url).join(URL(API + path, encoded=True)),
                    headers=self._headers,
                    allow_redirects=False,
                    timeout=aiohttp.ClientTimeout(
                        sock_connect=CONNECT_TIMEOUT_S, sock_read=silence_s
                    ),
                    **options,
                ) as response:
                    await self._check(response)
                    yield response
        except (aiohttp.ClientConnectorError, aiohttp.ConnectionTimeoutError) as error:
            raise NotSentError(f"{self.url} cannot be reached") from error
        except (aiohttp.ClientError, HttpProcessingError, TimeoutError) as error:
            raise UnreachableError(f"{self.url} did not respond") from error
        finally:
            self._deadlines.discard(deadline)

    async def _check(self, response: aiohttp.ClientResponse) -> None:
        if response.status == HTTPStatus.OK:
            return
        if response.status == HTTPStatus.UNAUTHORIZED:
            raise PasswordError(f"{self.url} did not accept the password")
        body = self._parse(await self._read(response))
        message = str(body.get("error", response.reason))
        raise RefusedError(response.status, message, body.get("code"))

    async def _read(self, response: aiohttp.ClientResponse) -> bytes:
        body = bytearray()
        async for chunk in response.content.iter_any():
            body += chunk
            if len(body) > MAX_RESPONSE_BYTES:
                raise self._unsupported()
        return bytes(body)

    def _parse(self, body: bytes) -> Json:
        try:
            parsed = json.loads(body)
        except ValueError as error:
            raise self._unsupported() from error
        if not isinstance(parsed, dict):
            raise self._unsupported()
        return parsed

    def _parse_site(self, report: Json) -> Site:
        try:
            return Site.from_json(report)
        except (KeyError, TypeError) as error:
            raise self._unsupported() from error

    def _unsupported(self) -> UnsupportedError:
        return UnsupportedError(f"{self.url} is not a current release of lanradio")
