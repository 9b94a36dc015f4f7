"""Sound from Home Assistant's media sources and from URLs."""

import aiohttp

from homeassistant.components import media_source
from homeassistant.components.media_player import async_process_play_media_url
from homeassistant.core import HomeAssistant
from homeassistant.exceptions import HomeAssistantError, ServiceValidationError
from homeassistant.helpers.aiohttp_client import async_get_clientsession

from .const import DOMAIN

# A speech engine starts its work when its URL is requested.
DOWNLOAD_TIMEOUT = aiohttp.ClientTimeout(total=60)
# An announcement lasts up to a minute, which is 22 MiB as 48 kHz floating-point WAV.
MAX_SOUND_BYTES = 32 << 20


async def async_resolve(hass: HomeAssistant, media_id: str, entity_id: str) -> str:
    """Return the absolute URL of a media source's item, or of a URL or path."""
    if media_source.is_media_source_id(media_id):
        item = await media_source.async_resolve_media(hass, media_id, entity_id)
        media_id = item.url
    if not media_id.startswith(("http://", "https://", "/")):
        raise ServiceValidationError(
            translation_domain=DOMAIN,
            translation_key="not_a_url",
            translation_placeholders={"media_id": media_id},
        )
    return async_process_play_media_url(hass, media_id)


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
