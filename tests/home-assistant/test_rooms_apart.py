"""Rooms that are off or have left their group, and how they return."""

from datetime import UTC, datetime, timedelta
import time

import pytest

from assistant import ActionError, to
from building import ALBUM, TITLES
from waiting import until

THIRD = {"media_content_type": "music", "media_content_id": "third"}
# A temporary station ends after 30 s, and opening hours within 80 s.
ENDING_S = 120
# A room borrows a station after 2 s, and returns to the main one as quickly.
BORROWING_S = 5


def play_third(players):
    return to("play_media", players, enqueue="replace", **THIRD)


@pytest.mark.parametrize("leave", ["turn_off", "unjoin"])
def test_playing_just_after_leaving_keeps_the_others_queue(ha, building, leave):
    kitchen, terrace = building.kitchen, building.terrace.player
    before = kitchen.upcoming()
    ha.script(to(leave, terrace), play_third(terrace))
    ha.expect(terrace, state="playing", media_title="Third", group_members=[terrace])
    assert kitchen.upcoming() == before


def test_rooms_that_are_off_share_their_new_station(ha, building):
    players = [building.hall.player, building.terrace.player]
    before = building.kitchen.upcoming()
    ha.script(to("turn_off", players), play_third(players))
    for player in players:
        ha.expect(player, state="playing", media_title="Third", group_members=players)
    assert building.kitchen.upcoming() == before


@pytest.mark.parametrize("rooms_off", [1, 3])
def test_playing_in_all_rooms_keeps_them_together(ha, building, rooms_off):
    players = [box.player for box in building.boxes]
    ha.script(to("turn_off", players[:rooms_off]), play_third(players))
    for player in players:
        ha.expect(player, state="playing", media_title="Third", source="Main")


def test_refused_music_leaves_a_room_off(ha, building):
    kitchen, terrace = building.kitchen, building.terrace.player
    before = kitchen.upcoming()
    ha.act("turn_off", terrace)
    with pytest.raises(ActionError, match="terrace is off"):
        ha.act("play_media", terrace, enqueue="add", **THIRD)
    with pytest.raises(ActionError, match="polka"):
        ha.act("play_media", terrace, **THIRD | {"media_content_id": "polka"})
    assert kitchen.room("terrace")["off"]
    assert kitchen.upcoming() == before


def test_scene_restores_a_room_whose_station_has_ended(ha, building):
    kitchen, terrace = building.kitchen.player, building.terrace.player
    ha.script(to("unjoin", terrace), play_third(terrace))
    ha.act("volume_set", terrace, volume_level=0.2)
    ha.expect(terrace, state="playing", source="terrace music", volume_level=0.2)
    scene = {"scene_id": "before", "snapshot_entities": [terrace]}
    ha.script(
        {"action": "scene.create", "data": scene},
        to("join", kitchen, group_members=[terrace]),
        to("volume_set", terrace, volume_level=0.9),
        to("media_pause", kitchen),
    )
    until(lambda: "terrace music" not in ha.state(terrace)["source_list"], ENDING_S)
    ha.act("turn_on", "scene.before")
    ha.expect(terrace, source="terrace music", volume_level=0.2)
    assert building.kitchen.get("queue")["paused"]


def test_rooms_that_have_left_fall_silent_at_closing_time(ha, building):
    kitchen, hall, terrace = building.boxes
    now = datetime.now(UTC)
    hours = f"{now - timedelta(hours=1):%H:%M}-{now + timedelta(seconds=80):%H:%M}"
    kitchen.post("schedule/add", when=f"daily {hours}", play=ALBUM, zone="UTC")
    try:
        until(lambda: kitchen.get("queue")["repeat"] == "all")
        for box, leave in [(terrace, "unjoin"), (hall, "turn_off")]:
            ha.script(to(leave, box.player), play_third(box.player))
            ha.expect(box.player, state="playing", media_title=TITLES[2])
        until(lambda: kitchen.get("queue")["paused"], ENDING_S)
        for box in building.boxes:
            ha.expect(box.player, state="paused", source="Main")
    finally:
        for rule in kitchen.get("schedule")["rules"]:
            kitchen.post("schedule/remove", rules=[rule["id"]])


@pytest.mark.parametrize("borrowed", [None, "jazz"])
def test_playing_in_a_room_that_is_off_attracts_no_unmoved_room(cafe, music, borrowed):
    ha = cafe.ha
    bar = cafe.install("bar", "--library", music)
    patio = cafe.install("patio", beside=bar)
    cafe.add_entry(bar)
    until(lambda: bar.get("library")["songs"] == len(TITLES))
    if borrowed:
        cafe.install("office", beside=bar).send(music, "--station", borrowed)
    before = {"source": borrowed or "Main", "state": "playing" if borrowed else "idle"}
    for box in (bar, patio):
        ha.expect(box.player, **before)
    ha.script(to("turn_off", patio.player), play_third(patio.player))
    ha.expect(patio.player, state="playing", media_title="Third")
    time.sleep(BORROWING_S)
    assert {key: ha.state(bar.player)[key] for key in before} == before


def test_room_that_is_off_accepts_the_states_that_it_has(ha, building):
    terrace = building.terrace.player
    ha.script(
        to("turn_off", terrace),
        to("unjoin", terrace),
        to("volume_set", terrace, volume_level=1),
        to("volume_mute", terrace, is_volume_muted=False),
        to("media_stop", terrace),
    )
    ha.expect(terrace, state="off")
    assert not building.kitchen.get("queue")["paused"]
