"""The stations' repeat modes, which the site's report lacks."""

from datetime import timedelta
from typing import override

from homeassistant.core import HomeAssistant, callback
from homeassistant.helpers.debounce import Debouncer
from homeassistant.helpers.update_coordinator import DataUpdateCoordinator

from .api import LanradioError
from .const import DOMAIN, LOGGER
from .coordinator import SiteCoordinator

# No event reports a mode that is changed elsewhere during a song.
POLL_INTERVAL = timedelta(seconds=30)


class RepeatCoordinator(DataUpdateCoordinator[dict[str, str]]):
    """The repeat mode of each station that has music, by the station's name."""

    def __init__(self, hass: HomeAssistant, site: SiteCoordinator) -> None:
        """Watch the site for new music, which may come with another mode."""
        super().__init__(
            hass,
            LOGGER,
            config_entry=site.config_entry,
            name=f"{DOMAIN} repeat",
            update_interval=POLL_INTERVAL,
            request_refresh_debouncer=Debouncer(
                hass, LOGGER, cooldown=1, immediate=True
            ),
            always_update=False,
        )
        self.data = {}
        self._site = site
        self._titles: dict[str, str] = {}
        site.config_entry.async_on_unload(site.async_add_listener(self._async_check))

    @callback
    def _async_check(self) -> None:
        titles = {
            station.name: station.now_playing.title
            for station in self._site.data.stations
            if station.now_playing and self._site.last_update_success
        }
        if titles != self._titles:
            self._titles = titles
            self._site.config_entry.async_create_background_task(
                self.hass, self.async_request_refresh(), "repeat"
            )

    @override
    async def _async_update_data(self) -> dict[str, str]:
        modes = {}
        for station in self._titles:
            try:
                modes[station] = await self._site.client.get_repeat(station)
            except LanradioError as error:
                LOGGER.debug("No repeat mode for station %s: %s", station, error)
        return modes
