"""Rooms that are off or have left their group, and how they return."""

from datetime import UTC, datetime, timedelta

import pytest

from assistant import ActionError, to
from building import ALBUM, TITLES
from waiting import until

THIRD = {"media_content_type": "music", "media_content_id": "third"}
# A temporary station ends after 30 s, and opening hours within 80 s.
ENDING_S = 120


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
