"""The loss of the box that Home Assistant talks to, which closes no connection."""

from concurrent.futures import ThreadPoolExecutor
import time

from building import TITLES
from waiting import until

LIMIT_S = 10


def served_by_leader(ha, building):
    """Let the leader serve, which is the worst case. Return it and another box."""
    leader = building.leader()
    ha.connect_to(leader)
    ha.expect(leader.player, state="playing")
    assert building.serving() is leader
    return leader, building.others(leader)[0]


def test_command_just_after_the_loss_is_carried_out_once(ha, building):
    victim, survivor = served_by_leader(ha, building)
    lost_at = time.monotonic()
    victim.cut_power()
    ha.act("media_next_track", survivor.player)
    took_s = time.monotonic() - lost_at
    print(f"the command succeeded {took_s:.1f} s after the loss")
    assert took_s < LIMIT_S
    ha.expect(victim.player, state="unavailable")
    assert survivor.title() == ha.state(survivor.player)["media_title"] == TITLES[1]


def test_command_gets_through_a_successor_on_another_station(ha, building):
    victim, _ = served_by_leader(ha, building)
    # Home Assistant tries the rooms in the order of their names.
    successor, survivor = sorted(building.others(victim), key=lambda box: box.name)
    successor.post("site/tune", room=successor.name, station="jazz")
    ha.expect(successor.player, source="jazz")
    lost_at = time.monotonic()
    victim.cut_power()
    ha.act("media_next_track", survivor.player)
    took_s = time.monotonic() - lost_at
    print(f"the forwarded command succeeded {took_s:.1f} s after the loss")
    assert took_s < LIMIT_S
    assert building.serving() is successor
    ha.expect(victim.player, state="unavailable")
    assert survivor.title() == TITLES[1]


def test_command_whose_response_is_lost_is_carried_out_once(ha, building):
    victim, survivor = served_by_leader(ha, building)
    victim.withhold_responses()
    with ThreadPoolExecutor() as threads:
        action = threads.submit(ha.act, "media_next_track", survivor.player)
        until(lambda: survivor.title() == TITLES[1])
        assert not action.done()
        lost_at = time.monotonic()
        victim.cut_power()
        action.result()
    took_s = time.monotonic() - lost_at
    print(f"the repeated command succeeded {took_s:.1f} s after the loss")
    assert took_s < LIMIT_S
    ha.expect(victim.player, state="unavailable")
    assert survivor.title() == TITLES[1]


def test_updates_resume_and_the_other_players_stay_available(ha, building):
    victim, survivor = served_by_leader(ha, building)
    states = set()

    def has_arrived():
        player = ha.state(survivor.player)
        states.add(player["state"])
        return player.get("volume_level") == 0.2

    lost_at = time.monotonic()
    victim.cut_power()
    survivor.post("site/volume", room=survivor.name, percent=20)
    until(has_arrived)
    took_s = time.monotonic() - lost_at
    print(f"updates resumed {took_s:.1f} s after the loss")
    assert took_s < LIMIT_S
    assert "unavailable" not in states


def test_home_assistant_starts_while_its_box_is_dead(ha, building):
    victim, survivor = served_by_leader(ha, building)
    ha.stop()
    victim.cut_power()
    ha.start()
    ha.expect(survivor.player, state="playing")
    ha.act("volume_set", survivor.player, volume_level=0.6)
    assert survivor.room(survivor.name)["volume_percent"] == 60


def test_players_return_after_the_whole_building_was_dark(ha, building):
    served_by = building.serving()
    building.cut_power()
    for box in building.boxes:
        ha.expect(box.player, state="unavailable")
    last = building.others(served_by)[-1]
    last.power_on()
    until(lambda: ha.state(last.player)["state"] != "unavailable")
    assert ha.flows("reauth") == []
