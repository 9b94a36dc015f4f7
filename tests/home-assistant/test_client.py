"""The integration's HTTP client, without Home Assistant."""

import asyncio
import importlib

import aiohttp
import pytest

from assistant import COMPONENTS


def test_request_during_shutdown_fails_as_an_unreachable_node(monkeypatch):
    monkeypatch.syspath_prepend(COMPONENTS / "lanradio")
    api = importlib.import_module("api")

    async def ask():
        session = aiohttp.ClientSession()
        await session.close()
        await api.Node(session, "http://127.0.0.1:7777/", None).get_site()

    with pytest.raises(api.NotSentError):
        asyncio.run(ask())
