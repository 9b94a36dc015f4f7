"""Sound from Home Assistant's media sources and from URLs."""

from dataclasses import dataclass
from ipaddress import ip_address
from pathlib import Path
from socket import AF_INET

import aiohttp
from yarl import URL

from homeassistant.components import media_source
from homeassistant.components.media_player import async_process_play_media_url
from homeassistant.core import HomeAssistant
from homeassistant.exceptions import HomeAssistantError, ServiceValidationError
from homeassistant.helpers.aiohttp_client import (
    HomeAssistantTCPConnector,
    async_get_clientsession,
)
from homeassistant.helpers.network import is_hass_url
from homeassistant.util.network import is_ip_address

from .const import DOMAIN

# A speech engine starts its work when its URL is requested.
DOWNLOAD_TIMEOUT = aiohttp.ClientTimeout(total=60)
# An announcement lasts up to a minute, which is 22 MiB as 48 kHz floating-point WAV.
MAX_SOUND_BYTES = 32 << 20


@dataclass(frozen=True)
class Media:
    """Where a sound is."""

    url: str
    # Set if it is a file on Home Assistant's own disk.
    path: Path | None


async def async_resolve(hass: HomeAssistant, media_id: str, entity_id: str) -> Media:
    """Locate a media source's item, a URL, or a path on Home Assistant's server."""
    path = None
    if media_source.is_media_source_id(media_id):
        item = await media_source.async_resolve_media(hass, media_id, entity_id)
        media_id = item.url
        path = item.path
    if not media_id.startswith(("http://", "https://", "/")):
        raise ServiceValidationError(
            translation_domain=DOMAIN,
            translation_key="not_a_url",
            translation_placeholders={"media_id": media_id},
        )
    return Media(async_process_play_media_url(hass, media_id), path)


async def async_private_ip(hass: HomeAssistant, url: str) -> str | None:
    """Return a private IPv4 address of the URL's host, if that is given by name."""
    # Home Assistant's resolver also knows the names in .local.
    connector = async_get_clientsession(hass).connector
    assert isinstance(connector, HomeAssistantTCPConnector)
    try:
        host = URL(url).raw_host
        if not host or is_ip_address(host):
            return None
        found = await connector.async_resolve_host(host)
    except OSError, ValueError:
        # lanradio may know the name, and it explains what is wrong with a URL.
        return None
    ips = (entry["host"] for entry in found if entry["family"] == AF_INET)
    return next((ip for ip in ips if not ip_address(ip).is_global), None)


def own_url_at(hass: HomeAssistant, url: str, ip: str) -> str | None:
    """Return Home Assistant's own URL with this IP address for its host name.

    Any other server, a certificate or a proxy on another port may need the name.
    """
    parsed, api = URL(url), hass.config.api
    is_direct = api is not None and parsed.scheme == "http" and parsed.port == api.port
    return str(parsed.with_host(ip)) if is_direct and is_hass_url(hass, url) else None


async def async_download(hass: HomeAssistant, url: str) -> bytes:
    """Return the sound at a URL."""
    sound = bytearray()
    try:
        async with async_get_clientsession(hass).get(
            url, timeout=DOWNLOAD_TIMEOUT, raise_for_status=True
        ) as response:
            async for chunk in response.content.iter_any():
                sound += chunk
                if len(sound) > MAX_SOUND_BYTES:
                    raise ServiceValidationError(
                        translation_domain=DOMAIN, translation_key="sound_too_long"
                    )
    except (aiohttp.ClientError, TimeoutError) as error:
        # The error's own text may have the URL, with its access token.
        reason = type(error).__name__
        if isinstance(error, aiohttp.ClientResponseError):
            reason = f"HTTP {error.status}"
        raise HomeAssistantError(
            translation_domain=DOMAIN,
            translation_key="download_failed",
            translation_placeholders={"reason": reason},
        ) from error
    return bytes(sound)
