"""What a config entry remembers in order to find its site again."""

from yarl import URL

from homeassistant.config_entries import ConfigEntry
from homeassistant.const import CONF_URL
from homeassistant.core import HomeAssistant, callback
from homeassistant.helpers.aiohttp_client import async_get_clientsession

from .api import Client, Failover, Site
from .const import CONF_PAGES, DEFAULT_PORT, DOMAIN

# The speakers that have left the site are forgotten beyond this number.
MAX_DEPARTED_SPEAKERS = 16


@callback
def async_create_client(
    hass: HomeAssistant, entry: ConfigEntry, password: str | None
) -> Client:
    """Return a client that uses whichever remembered computer responds."""
    return Client(
        Failover(
            async_get_clientsession(hass),
            password,
            urls=lambda: _urls_of(entry) + ([] if password else _discovered(hass)),
            is_own_site=lambda site: is_site_of(entry, site),
        )
    )


def is_site_of(entry: ConfigEntry, site: Site) -> bool:
    """Return whether an entry was made for this site.

    The id alone cannot tell: it changes when the site gets its first resident, and
    a site with a passphrase has none before that.
    """
    if entry.unique_id in site.ids:
        return True
    return not site.speakers.keys().isdisjoint(entry.data[CONF_PAGES])


def pages_of(site: Site, known: dict[str, str]) -> dict[str, str]:
    """Return the URL of each speaker, or the known one while it is not running."""
    speakers = site.speakers
    departed = [speaker for speaker in known if speaker not in speakers]
    forgotten = departed[:-MAX_DEPARTED_SPEAKERS]
    kept = {speaker: url for speaker, url in known.items() if speaker not in forgotten}
    return kept | {
        key: speaker.page for key, speaker in speakers.items() if speaker.page
    }


@callback
def async_remember(hass: HomeAssistant, entry: ConfigEntry, site: Site) -> None:
    """Store the site's addresses and its id, so that they outlast a restart."""
    entries = hass.config_entries
    pages = pages_of(site, entry.data[CONF_PAGES])
    entries.async_update_entry(entry, data={**entry.data, CONF_PAGES: pages})
    other_ids = set(site.ids) - {entry.unique_id}
    if site.id and not entries.async_entry_for_domain_unique_id(DOMAIN, site.id):
        entries.async_update_entry(entry, unique_id=site.id)
    # mDNS may have brought a new id first, or that of new computers before a restore.
    for flow in entries.flow.async_progress_by_handler(
        DOMAIN, match_context={"source": "zeroconf"}
    ):
        if flow["context"].get("unique_id") in other_ids:
            entries.flow.async_abort(flow["flow_id"])


def _urls_of(entry: ConfigEntry) -> list[str]:
    """Return the addresses to try. A reported port may change at a restart."""
    pages = entry.data[CONF_PAGES].values()
    usual = [str(URL(page).with_port(DEFAULT_PORT)) for page in pages]
    return [entry.data[CONF_URL], *usual, *pages]


def _discovered(hass: HomeAssistant) -> list[str]:
    """Return the addresses of the sites that were found, and have not been added.

    One of them may become this site by a restore, which mDNS does not always report.
    Anybody can advertise an address, so these must never get a password.
    """
    flows = hass.config_entries.flow.async_progress_by_handler(
        DOMAIN, match_context={"source": "zeroconf"}
    )
    return [url for flow in flows if (url := flow["context"].get("configuration_url"))]
