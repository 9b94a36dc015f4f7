"""What a room's player shows and does."""

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

import pytest

from assistant import ActionError, to
from building import ALBUM, ARTIST, SONG_S, TITLES
from waiting import AGREEMENT_S, until


def position_s(player):
    """Return the position that Home Assistant's frontend would show now."""
    since = datetime.fromisoformat(player["media_position_updated_at"])
    return player["media_position"] + (datetime.now(UTC) - since).total_seconds()


def play_elsewhere(box):
    """Move a room to the station "jazz", which plays the third song."""
    box.post("site/tune", room=box.name, station="jazz")
    box.post("stations/jazz/enqueue", find=TITLES[2], when="replace")


def test_player_shows_the_song_with_artwork_through_the_proxy(ha, building):
    def offset_s():
        real_s = building.hall.get("queue")["position_ms"] / 1000
        return position_s(ha.state(building.hall.player)) - real_s

    ha.expect(
        building.hall.player,
        friendly_name="hall",
        media_artist=ARTIST,
        media_album_name=ALBUM,
        media_duration=SONG_S,
        source="Main",
    )
    # The same song may have been playing before, and plays on until it can restart.
    until(lambda: abs(offset_s()) < 2, AGREEMENT_S)
    picture = until(lambda: ha.state(building.hall.player)["entity_picture"])
    assert picture.startswith("/api/media_player_proxy/")
    assert ha.download(picture).content == building.cover


def test_artwork_of_another_station_arrives_too(ha, building):
    box = building.others(building.serving())[0]
    play_elsewhere(box)
    ha.expect(box.player, source="jazz", media_title=TITLES[2])
    picture = until(lambda: ha.state(box.player)["entity_picture"])
    assert ha.download(picture).content == building.cover


def test_changes_from_elsewhere_are_pushed(ha, building):
    box = building.others(building.serving())[0]
    box.post("site/volume", room="hall", percent=35)
    ha.expect(building.hall.player, volume_level=0.35)
    box.post("next")
    ha.expect(building.hall.player, media_title=TITLES[1])
    box.post("seek", to_ms=60_000)
    until(lambda: 59 < position_s(ha.state(building.hall.player)) < 70, timeout_s=10)


def test_playback_commands_reach_the_station(ha, building):
    hall = building.hall
    ha.act("media_next_track", hall.player)
    until(lambda: hall.title() == TITLES[1])
    ha.act("media_pause", hall.player)
    ha.expect(building.kitchen.player, state="paused")
    ha.act("media_seek", hall.player, seek_position=1)
    until(lambda: hall.get("queue")["position_ms"] == 1000)
    ha.expect(hall.player, media_position=1)
    ha.act("media_previous_track", hall.player)
    ha.act("media_play", hall.player)
    ha.expect(hall.player, state="playing", media_title=TITLES[0])


def test_action_on_all_rooms_of_a_station_runs_once(ha, building):
    serving, players = building.serving(), [box.player for box in building.boxes]
    for action, title in [
        ("next", "Second"),
        ("next", "Third"),
        ("previous", "Second"),
    ]:
        if action == "previous":
            # Later in a song, "previous" would only restart it.
            ha.act("media_player.media_pause", players)
            ha.act("media_player.media_seek", players, seek_position=0)
        ha.act(f"media_player.media_{action}_track", players)
        until(lambda title=title: serving.title() == title)
    total = serving.get("queue")["total"]
    song = {"media_content_type": "music", "media_content_id": "first"}
    ha.act("media_player.play_media", players, enqueue="add", **song)
    # Only the leader and one standby are sure to list the song when the action ends.
    until(lambda: serving.get("queue")["total"] > total)
    assert (serving.title(), serving.get("queue")["total"]) == ("Second", total + 1)


def test_action_on_two_stations_reaches_both(ha, building):
    play_elsewhere(building.terrace)
    ha.expect(building.terrace.player, source="jazz", state="playing")
    ha.act("media_player.media_pause", [box.player for box in building.boxes])
    for box in building.boxes:
        ha.expect(box.player, state="paused")


def test_two_presses_of_next_skip_two_songs(ha, building):
    boxes = [building.hall, building.kitchen]
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda box: ha.act("media_next_track", box.player), boxes))
    until(lambda: building.hall.title() == TITLES[2])


def test_two_steps_of_a_script_skip_two_songs(ha, building):
    step = to("media_next_track", [box.player for box in building.boxes])
    ha.command("execute_script", sequence=[step, step])
    until(lambda: building.hall.title() == TITLES[2])


def test_room_that_is_off_leaves_the_others_music_alone(ha, building):
    hall, kitchen = building.hall, building.kitchen
    kitchen.post("next")
    kitchen.post("seek", to_ms=30_000)
    actions = ["turn_off", "media_pause", "media_next_track", "media_previous_track"]
    steps = [to(action, hall.player) for action in actions]
    seek = to("media_seek", hall.player, seek_position=1)
    ha.command("execute_script", sequence=[*steps, seek])
    queue = kitchen.get("queue")
    assert (kitchen.title(), queue["paused"]) == (TITLES[1], False)
    assert queue["position_ms"] > 25_000

    steps = [to("turn_on", hall.player), to("media_next_track", hall.player)]
    ha.command("execute_script", sequence=steps)
    until(lambda: kitchen.title() == TITLES[2])


def test_play_switches_a_room_on_and_resumes_no_other_room(ha, building):
    hall = building.hall
    play_elsewhere(building.terrace)
    hall.post("site/tune", room="hall", station="jazz")
    ha.expect(hall.player, source="jazz", state="playing")
    for station in ["jazz", "-"]:
        hall.post(f"stations/{station}/pause")
    ha.act("turn_off", hall.player)
    ha.act("media_play", hall.player)
    ha.expect(hall.player, source="jazz", state="paused")
    assert building.terrace.get("queue")["paused"]

    ha.act("media_player.turn_off", [hall.player, building.terrace.player])
    ha.act("media_play", hall.player)
    ha.expect(hall.player, source="jazz", state="playing")
    assert building.kitchen.get("queue")["paused"]


def test_asking_for_a_state_that_holds_succeeds(ha, building):
    players, terrace = [box.player for box in building.boxes], building.terrace
    terrace.post("site/tune", room="terrace", station="silence")
    ha.expect(terrace.player, state="idle")
    ha.script(
        to("turn_on", players),
        to("media_play", players),
        to("unjoin", terrace.player),
        to("select_source", terrace.player, source="silence"),
        to("join", building.hall.player, group_members=[building.kitchen.player]),
        to("repeat_set", players, repeat="off"),
        to("shuffle_set", players, shuffle=False),
        *2 * [to("clear_playlist", players)],
        *2 * [to("media_pause", players)],
        to("media_stop", players),
        *2 * [to("turn_off", terrace.player)],
    )
    ha.expect(building.hall.player, state="paused", media_title=TITLES[0])
    ha.expect(terrace.player, state="off")


def test_shuffle_repeat_and_clear_change_the_rooms_own_queue(ha, building):
    box, other = building.others(building.serving())
    untouched = other.upcoming()
    songs = [song["id"] for song in box.get("library/songs")["songs"]] * 5
    box.post("site/tune", room=box.name, station="mix")
    box.post("stations/mix/enqueue", songs=songs, when="replace")
    ha.expect(box.player, source="mix", state="playing", repeat="off", shuffle=False)
    until(lambda: len(box.upcoming()) == len(songs))
    before = box.upcoming()
    ha.act("shuffle_set", box.player, shuffle=True)
    until(lambda: box.upcoming() != before)
    assert sorted(box.upcoming()) == sorted(before)

    for mode in ["one", "all"]:
        ha.act("repeat_set", box.player, repeat=mode)
        ha.expect(box.player, repeat=mode)
        assert box.get("queue")["repeat"] == mode
    ha.expect(other.player, repeat="off")
    box.post("repeat", mode="off")
    ha.expect(box.player, repeat="off")

    ha.act("clear_playlist", box.player)
    until(lambda: box.upcoming() == before[:1])
    assert other.upcoming() == untouched


def test_volume_and_mute_change_one_room(ha, building):
    hall = building.hall
    ha.act("volume_set", hall.player, volume_level=0.3)
    ha.expect(hall.player, volume_level=0.3)
    ha.act("volume_up", hall.player)
    ha.act("volume_mute", hall.player, is_volume_muted=True)
    ha.expect(hall.player, volume_level=0.38, is_volume_muted=True)
    rooms = hall.get("site")["rooms"]
    assert {r["name"]: (r["volume_percent"], r["muted"]) for r in rooms} == {
        "hall": (38, True),
        "kitchen": (100, False),
        "terrace": (100, False),
    }
    ha.act("volume_mute", hall.player, is_volume_muted=False)
    ha.expect(hall.player, volume_level=0.38, is_volume_muted=False)


def test_volume_steps_are_even_in_loudness_and_undo_each_other(ha, building):
    hall = building.hall

    def set_volume(percent):
        hall.post("site/volume", room="hall", percent=percent)
        ha.expect(hall.player, volume_level=min(percent / 100, 1))

    for low, high in [(0, 1), (2, 3), (10, 13), (40, 50), (80, 100)]:
        set_volume(low)
        ha.act("volume_up", hall.player)
        ha.expect(hall.player, volume_level=high / 100)
        ha.act("volume_down", hall.player)
        ha.expect(hall.player, volume_level=low / 100)

    hall.post("site/max-volume", percent=200)
    try:
        set_volume(150)
        ha.act("volume_up", hall.player)
        assert hall.room("hall")["volume_percent"] == 150
        ha.act("volume_down", hall.player)
        assert hall.room("hall")["volume_percent"] == 120
    finally:
        hall.post("site/max-volume", percent=100)


def test_room_returns_to_its_source_when_switched_on(ha, building):
    hall = building.hall
    play_elsewhere(building.terrace)
    until(lambda: "jazz" in ha.state(hall.player)["source_list"])
    ha.act("select_source", hall.player, source="jazz")
    ha.expect(hall.player, source="jazz", media_title=TITLES[2])
    ha.act("turn_off", hall.player)
    ha.expect(hall.player, state="off")
    assert hall.room("hall")["off"]
    ha.act("turn_on", hall.player)
    ha.expect(hall.player, state="playing", source="jazz", media_title=TITLES[2])
    ha.expect(building.kitchen.player, source="Main", media_title=TITLES[0])


def test_rooms_leave_and_join_groups(ha, building):
    kitchen, hall, terrace = (box.player for box in building.boxes)
    for player in (kitchen, hall, terrace):
        ha.expect(player, group_members=[hall, kitchen, terrace])
    ha.act("unjoin", terrace)
    ha.expect(terrace, group_members=[terrace], source="terrace music", state="idle")
    ha.expect(kitchen, group_members=[hall, kitchen], state="playing")
    ha.act("play_media", terrace, media_content_type="music", media_content_id="third")
    ha.act("join", terrace, group_members=[hall])
    for player in (hall, terrace):
        ha.expect(player, group_members=[hall, terrace], media_title=TITLES[2])
    ha.expect(kitchen, group_members=[kitchen], media_title=TITLES[0])
    assert building.hall.room("hall")["station"] == "terrace music"


def test_mistakes_are_explained(ha, building):
    hall = building.hall
    with pytest.raises(OSError, match="404") as refusal:
        hall.post("stations/-/enqueue", playlist="nowhere")
    with pytest.raises(ActionError, match="service_validation_error") as error:
        ha.act(
            "play_media",
            hall.player,
            media_content_type="playlist",
            media_content_id="nowhere",
        )
    assert str(error.value).split("lanradio: ")[1][:20] in str(refusal.value)
    with pytest.raises(ActionError, match='no station "polka"'):
        ha.act("select_source", hall.player, source="polka")
    with pytest.raises(ActionError, match="is not a room"):
        ha.act("join", hall.player, group_members=["media_player.television"])
