"""A media player for each room."""

import asyncio
from datetime import timedelta
import hashlib
from typing import Any, override

from homeassistant.components import media_source
from homeassistant.components.media_player import (
    BrowseError,
    BrowseMedia,
    MediaPlayerDeviceClass,
    MediaPlayerEntity,
    MediaPlayerEntityFeature,
    MediaPlayerServiceArgument,
    MediaPlayerState,
    MediaType,
    RepeatMode,
    SearchError,
    SearchMedia,
    SearchMediaQuery,
)
from homeassistant.config_entries import ConfigEntryState
from homeassistant.const import Platform
from homeassistant.core import Event, HomeAssistant, callback
from homeassistant.exceptions import ServiceValidationError
from homeassistant.helpers import device_registry as dr, entity_registry as er
from homeassistant.helpers.entity_platform import AddConfigEntryEntitiesCallback

from . import library, stations
from .announcer import Announcer, Sound
from .api import LanradioError, NowPlaying, Room
from .const import DOMAIN, LOGGER
from .coordinator import LanradioConfigEntry, SiteCoordinator
from .devices import async_devices
from .enqueue import Music
from .entity import LanradioEntity, unique_id
from .errors import action_errors, translated
from .loudness import step_down, step_up
from .playback import Caller, Playback
from .repeat import RepeatCoordinator
from .tuner import Tuner

# The calls of one action have to run together in order to be merged.
PARALLEL_UPDATES = 0

FEATURES = (
    MediaPlayerEntityFeature.BROWSE_MEDIA
    | MediaPlayerEntityFeature.CLEAR_PLAYLIST
    | MediaPlayerEntityFeature.GROUPING
    | MediaPlayerEntityFeature.MEDIA_ANNOUNCE
    | MediaPlayerEntityFeature.MEDIA_ENQUEUE
    | MediaPlayerEntityFeature.NEXT_TRACK
    | MediaPlayerEntityFeature.PAUSE
    | MediaPlayerEntityFeature.PLAY
    | MediaPlayerEntityFeature.PLAY_MEDIA
    | MediaPlayerEntityFeature.PREVIOUS_TRACK
    | MediaPlayerEntityFeature.REPEAT_SET
    | MediaPlayerEntityFeature.SEARCH_MEDIA
    | MediaPlayerEntityFeature.SEEK
    | MediaPlayerEntityFeature.SHUFFLE_SET
    | MediaPlayerEntityFeature.STOP
    | MediaPlayerEntityFeature.TURN_ON
    | MediaPlayerEntityFeature.VOLUME_MUTE
    | MediaPlayerEntityFeature.VOLUME_SET
    | MediaPlayerEntityFeature.VOLUME_STEP
)
# A room whose own flags fix its station lacks these.
TUNING_FEATURES = (
    MediaPlayerEntityFeature.SELECT_SOURCE | MediaPlayerEntityFeature.TURN_OFF
)

SPEECH_PREFIX = "media-source://tts/"


async def async_setup_entry(
    hass: HomeAssistant,
    entry: LanradioConfigEntry,
    async_add_entities: AddConfigEntryEntitiesCallback,
) -> None:
    """Set up a player for each room, now and whenever one appears."""
    coordinator = entry.runtime_data
    announcer = Announcer(hass, entry, coordinator.client)
    playback = Playback(hass, coordinator)
    repeats = RepeatCoordinator(hass, coordinator)
    added: set[str] = set()

    @callback
    def add_new_rooms() -> None:
        if keys := [key for key in coordinator.rooms if key not in added]:
            added.update(keys)
            async_add_entities(
                RoomPlayer(coordinator, announcer, playback, repeats, key)
                for key in keys
            )

    @callback
    def forget_removed_rooms(event: Event[dr.EventDeviceRegistryUpdatedData]) -> None:
        if event.data["action"] == "remove":
            added.intersection_update(async_devices(hass, entry))

    add_new_rooms()
    entry.async_on_unload(
        hass.bus.async_listen(dr.EVENT_DEVICE_REGISTRY_UPDATED, forget_removed_rooms)
    )
    entry.async_on_unload(coordinator.async_add_listener(add_new_rooms))


class RoomPlayer(LanradioEntity[SiteCoordinator], MediaPlayerEntity):
    """A room. Its source is its station, and its group is the rooms on that."""

    _attr_device_class = MediaPlayerDeviceClass.SPEAKER
    _attr_media_content_type = MediaType.MUSIC
    _attr_name = None
    # Shuffling reorders the queue once, and is not a mode.
    _attr_shuffle = False

    def __init__(
        self,
        coordinator: SiteCoordinator,
        announcer: Announcer,
        playback: Playback,
        repeats: RepeatCoordinator,
        key: str,
    ) -> None:
        """Create the player of the room whose device has this key."""
        super().__init__(coordinator, coordinator.config_entry, key, is_room=True)
        self._announcer = announcer
        self._playback = playback
        self._repeats = repeats
        self._tuner = Tuner(coordinator)
        self._client = coordinator.client
        self._library = library.Library(self._client, self.get_browse_image_url)
        self._key = key
        self._room = coordinator.rooms[key]
        self._playing: NowPlaying | None = None
        self._update()

    @callback
    @override
    def _handle_coordinator_update(self) -> None:
        self._update()
        super()._handle_coordinator_update()

    def _update(self) -> None:
        site = self.coordinator.data
        room = self._room = self.coordinator.rooms.get(self._key, self._room)
        station = site.station(room.station)
        self._playing = station.now_playing if station and not room.off else None

        if room.off:
            self._attr_state = MediaPlayerState.OFF
        elif station is None or self._playing is None:
            self._attr_state = MediaPlayerState.IDLE
        elif station.paused:
            self._attr_state = MediaPlayerState.PAUSED
        else:
            self._attr_state = MediaPlayerState.PLAYING

        self._attr_supported_features = FEATURES
        if room.movable:
            self._attr_supported_features |= TUNING_FEATURES
        # lanradio's volume goes beyond 100 %, where it amplifies.
        percent = room.volume_percent
        self._attr_volume_level = None if percent is None else min(percent / 100, 1.0)
        self._attr_is_volume_muted = room.muted
        self._attr_source = stations.source_of(site, room.station)
        self._attr_source_list = list(stations.sources(site))
        mode = self._repeats.data.get(station.name) if station else None
        self._attr_repeat = RepeatMode(mode) if mode else None
        self._update_media(self._playing)

    def _update_media(self, playing: NowPlaying | None) -> None:
        self._attr_media_title = (playing.title or None) if playing else None
        self._attr_media_artist = (playing.artist or None) if playing else None
        self._attr_media_album_name = (playing.album or None) if playing else None
        self._attr_media_image_hash = None
        self._attr_media_duration = None
        self._attr_media_position = None
        self._attr_media_position_updated_at = None
        if playing is None:
            return
        if playing.cover is not None:
            digest = hashlib.sha256(playing.cover.encode())
            self._attr_media_image_hash = digest.hexdigest()[:16]
        if playing.duration_ms is not None:
            self._attr_media_duration = round(playing.duration_ms / 1000)
        # Home Assistant would advance the position while the station waits for music.
        is_paused = self._attr_state is MediaPlayerState.PAUSED
        if playing.position_ms is not None and (playing.is_advancing or is_paused):
            # Home Assistant wants whole seconds, so the fraction goes into the time.
            seconds, fraction_ms = divmod(playing.position_ms, 1000)
            fraction = timedelta(milliseconds=fraction_ms)
            self._attr_media_position = seconds
            self._attr_media_position_updated_at = playing.position_at - fraction

    @property
    @override
    def available(self) -> bool:
        """Return whether the room is listed and running."""
        is_listed = self._key in self.coordinator.rooms
        return super().available and is_listed and self._room.online

    @property
    @override
    def group_members(self) -> list[str]:
        """Return the players on this station, in an order that all of them share."""
        if self._room.off:
            return []
        return [
            entity_id
            for entity_id, room in self._rooms_by_entity_id().items()
            if room.plays(self._room.station)
        ]

    @override
    async def async_added_to_hass(self) -> None:
        """Follow the repeat modes, and let the other players list this one."""
        await super().async_added_to_hass()
        self.async_on_remove(
            self._repeats.async_add_listener(self._handle_coordinator_update)
        )
        # During set-up, the first event does that for all players at once.
        if self.coordinator.config_entry.state is ConfigEntryState.LOADED:
            self.hass.loop.call_soon(self.coordinator.async_update_listeners)

    @override
    async def async_turn_on(self) -> None:
        """Switch the room on, with the station that it had."""
        if self._room.movable:
            await self._tuner.async_switch(self._room, on=True)

    @override
    async def async_turn_off(self) -> None:
        """Switch the room off. Its station plays on in other rooms."""
        await self._tuner.async_switch(self._room, on=False)

    @override
    async def async_set_volume_level(self, volume: float) -> None:
        """Set the room's volume."""
        with action_errors():
            await self._client.set_volume(self._room, round(volume * 100))

    @override
    async def async_volume_up(self) -> None:
        """Turn the room up by one step, but not beyond full volume."""
        percent = self._room.volume_percent
        if percent is not None and percent < 100:
            await self.async_set_volume_level(min(step_up(percent), 100) / 100)

    @override
    async def async_volume_down(self) -> None:
        """Turn the room down by one step, also from beyond full volume."""
        if percent := self._room.volume_percent:
            await self.async_set_volume_level(step_down(percent) / 100)

    @override
    async def async_mute_volume(self, mute: bool) -> None:
        """Mute or unmute the room."""
        with action_errors():
            await self._client.mute(self._room, muted=mute)

    @override
    async def async_select_source(self, source: str) -> None:
        """Tune the room to a station."""
        site = self.coordinator.data
        sources = stations.sources(site)
        # A scene may name a room's own station that has ended since.
        if source not in sources and not stations.is_own_station(site, source):
            raise ServiceValidationError(
                translation_domain=DOMAIN,
                translation_key="unknown_source",
                translation_placeholders={
                    "source": source,
                    "sources": ", ".join(sources),
                },
            )
        await self._async_move(self._room, sources.get(source, source))

    @override
    async def async_join_players(self, group_members: list[str]) -> None:
        """Tune other rooms to this room's station."""
        rooms = self._rooms_by_entity_id()
        if strangers := [member for member in group_members if member not in rooms]:
            raise ServiceValidationError(
                translation_domain=DOMAIN,
                translation_key="not_a_room",
                translation_placeholders={"entity_id": strangers[0]},
            )
        station = self._room.station
        joining = {self._room, *(rooms[member] for member in group_members)}
        moving = [room for room in joining if not room.plays(station)]
        await asyncio.gather(*(self._async_move(room, station) for room in moving))

    @override
    async def async_unjoin_player(self) -> None:
        """Tune the room to a station of its own."""
        if len(self.group_members) > 1:
            station = stations.own_station(self.coordinator.data, self._room)
            await self._async_move(self._room, station)

    @override
    async def async_media_play(self) -> None:
        """Switch the room on if it is off, and resume the station that it then has."""
        if self._room.off:
            before = self.coordinator.data
            await self.async_turn_on()
            # The station's other rooms were not in this player's group.
            if before.is_heard(self._room.station):
                return
        await self._async_control("resume")

    @override
    async def async_media_pause(self) -> None:
        """Pause the station."""
        await self._async_control("pause")

    @override
    async def async_media_stop(self) -> None:
        """Pause the station, which keeps its queue."""
        await self._async_control("pause")

    @override
    async def async_media_next_track(self) -> None:
        """Skip to the next song."""
        await self._async_control("next", needs_music=True)

    @override
    async def async_media_previous_track(self) -> None:
        """Go back to the previous song."""
        await self._async_control("previous", needs_music=True)

    @override
    async def async_media_seek(self, position: float) -> None:
        """Jump to a position in the current song."""
        await self._async_control(
            "seek", needs_music=True, to_ms=round(position * 1000)
        )

    @override
    async def async_set_shuffle(self, shuffle: bool) -> None:
        """Shuffle the upcoming songs once."""
        if shuffle:
            await self._async_control("shuffle")

    @override
    async def async_set_repeat(self, repeat: RepeatMode) -> None:
        """Set the station's repeat mode."""
        needs_music = repeat != RepeatMode.OFF
        await self._async_control("repeat", needs_music=needs_music, mode=repeat)
        await self._repeats.async_request_refresh()

    @override
    async def async_clear_playlist(self) -> None:
        """Remove the upcoming songs. The current one plays to its end."""
        await self._async_control("clear")

    @override
    async def async_play_media(
        self, media_type: MediaType | str, media_id: str, **kwargs: Any
    ) -> None:
        """Make an announcement in the room, or play music on its station."""
        is_announcement = kwargs.get(MediaPlayerServiceArgument.ANNOUNCE)
        # The media browser plays speech without marking it as an announcement.
        if is_announcement or media_id.startswith(SPEECH_PREFIX):
            extra = kwargs.get(MediaPlayerServiceArgument.EXTRA, {})
            # A refusal would silence a doorbell that also rings on other brands.
            if "volume" in extra:
                LOGGER.warning(
                    "%s announces at the room's volume, not at extra.volume",
                    self.entity_id,
                )
            chime = bool(extra.get("chime"))
            with action_errors():
                await self._announcer.async_announce(
                    Sound(media_id, chime), self._room, self.entity_id
                )
            return

        enqueue = kwargs.get(MediaPlayerServiceArgument.ENQUEUE)
        music = Music(media_type, media_id, enqueue)
        with action_errors():
            new_station = await self._playback.async_enqueue(self._caller(), music)
        if new_station is not None:
            await self._tuner.async_move(self._room, new_station, is_new=True)
        elif self._room.off and not music.is_for_later:
            await self.async_turn_on()

    @override
    async def async_browse_media(
        self,
        media_content_type: MediaType | str | None = None,
        media_content_id: str | None = None,
    ) -> BrowseMedia:
        """Browse the library, and Home Assistant's own sources of sound."""
        if not media_content_id:
            extras = (await self._async_browse_sources(None)).children or []
            return self._library.root(self.coordinator.config_entry.title, list(extras))
        if media_source.is_media_source_id(media_content_id):
            return await self._async_browse_sources(media_content_id)
        try:
            return await self._library.browse(
                media_content_type or "", media_content_id
            )
        except LanradioError as error:
            raise translated(BrowseError, error) from error

    @override
    async def async_search_media(self, query: SearchMediaQuery) -> SearchMedia:
        """Search the library, or the media source that is being browsed."""
        within = query.media_content_id
        if within and media_source.is_media_source_id(within):
            return await media_source.async_search_media(self.hass, within, query)
        try:
            return SearchMedia(result=await self._library.search(query))
        except LanradioError as error:
            raise translated(SearchError, error) from error

    @override
    async def async_get_media_image(self) -> tuple[bytes | None, str | None]:
        """Return the artwork, which a browser could not get without the password."""
        return await self._async_get_cover(
            self._playing.cover if self._playing else None
        )

    @override
    async def async_get_browse_image(
        self,
        media_content_type: str,
        media_content_id: str,
        media_image_id: str | None = None,
    ) -> tuple[bytes | None, str | None]:
        """Return a thumbnail for the media browser."""
        return await self._async_get_cover(library.cover_of(media_image_id or ""))

    def _rooms_by_entity_id(self) -> dict[str, Room]:
        registry = er.async_get(self.hass)
        entry = self.coordinator.config_entry
        return {
            entity_id: room
            for key, room in self.coordinator.rooms.items()
            if (
                entity_id := registry.async_get_entity_id(
                    Platform.MEDIA_PLAYER, DOMAIN, unique_id(entry, key)
                )
            )
        }

    def _caller(self) -> Caller:
        return Caller(self.entity_id, self._room, self._context)

    async def _async_control(
        self, command: str, *, needs_music: bool = False, **fields: int | str
    ) -> None:
        # The station that the room remembers may be playing in other rooms.
        if self._room.off:
            return
        with action_errors():
            await self._playback.async_control(
                self._caller(), command, needs_music=needs_music, **fields
            )

    async def _async_move(self, room: Room, station: str) -> None:
        is_new = self.coordinator.data.station(station) is None
        await self._tuner.async_move(room, station, is_new=is_new)

    async def _async_browse_sources(self, media_id: str | None) -> BrowseMedia:
        return await media_source.async_browse_media(
            self.hass,
            media_id,
            content_filter=lambda item: item.media_content_type.startswith("audio/"),
        )

    async def _async_get_cover(
        self, cover: str | None
    ) -> tuple[bytes | None, str | None]:
        if cover is None:
            return None, None
        try:
            return await self._client.get_cover(cover)
        except LanradioError as error:
            LOGGER.debug("No artwork at %s: %s", cover, error)
            return None, None
