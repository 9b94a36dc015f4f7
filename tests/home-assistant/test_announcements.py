"""Speech over the music, judged by what the rooms have recorded.

The music is noise above 9 kHz, and speech lies below 7 kHz. All rooms play the same
music in step, so it is the clock against which the speech is timed.
"""

import numpy as np
import pytest

from assistant import URL, ActionError
from building import run
from waiting import until

RATE = 48_000
FRAME_BYTES = 4
WAV_HEADER_BYTES = 44
SPEECH_HZ = (100, 7_000)
MUSIC_HZ = (9_000, 13_000)
MESSAGE = "Lunch is ready, please come to the kitchen."


@pytest.fixture(scope="session")
def voice(assistant):
    assistant.submit(assistant.start_flow("picotts"), language="en-US")
    assistant.expect("tts.pico_tts_en_us")
    return "tts.pico_tts_en_us"


def recorded(box):
    return (box.recording.stat().st_size - WAV_HEADER_BYTES) // FRAME_BYTES


def record_for(boxes, seconds):
    ends = {box: recorded(box) + seconds * RATE for box in boxes}
    until(lambda: all(recorded(box) >= end for box, end in ends.items()))


def left_channel(box, start):
    offset = WAV_HEADER_BYTES + start * FRAME_BYTES
    return np.fromfile(box.recording, "<i2", offset=offset)[::2] / 32768


def band(sound, limits_hz):
    hertz = np.fft.rfftfreq(len(sound), 1 / RATE)
    keep = (hertz >= limits_hz[0]) & (hertz <= limits_hz[1])
    return np.fft.irfft(np.fft.rfft(sound) * keep, len(sound))


def correlation(sound, pattern):
    """Return how well `pattern` fits at each position of `sound`."""
    size = 1 << (len(sound) + len(pattern)).bit_length()
    spectrum = np.fft.rfft(sound, size) * np.fft.rfft(pattern, size).conj()
    return np.abs(np.fft.irfft(spectrum, size)[: len(sound)])


def level_db(sound):
    return 10 * np.log10(np.mean(sound**2) + 1e-12)


def played(box):
    return [clip["id"] for clip in box.events("clip") if clip["state"] == "played"]


def speak(ha, voice, players):
    ha.act("tts.speak", voice, media_player_entity_id=players, message=MESSAGE)


def reference_speech(ha, voice):
    path = ha.rest("POST", "/api/tts_get_url", engine_id=voice, message=MESSAGE)["path"]
    decode = f"ffmpeg -loglevel error -i - -ac 1 -ar {RATE} -f f32le -".split()
    return np.frombuffer(run(*decode, input=ha.download(path).content), "<f4")


def test_speech_to_two_rooms_is_one_announcement_in_step(ha, building, voice):
    boxes, chosen = building.boxes, [building.kitchen, building.hall]
    speech = reference_speech(ha, voice)
    queue = building.kitchen.get("queue")
    earlier = {box: len(played(box)) for box in boxes}
    until(lambda: all(box.recording.exists() for box in boxes))
    record_for(boxes, 3)
    starts = {box: recorded(box) for box in boxes}
    record_for(boxes, 3)

    speak(ha, voice, [box.player for box in chosen])
    until(lambda: all(played(box)[earlier[box] :] for box in chosen))
    # A second copy would follow the first.
    record_for(boxes, 3 + len(speech) // RATE)

    kitchen, hall, terrace = (played(box)[earlier[box] :] for box in boxes)
    assert (len(kitchen), hall, terrace) == (1, kitchen, [])

    sounds = {box: left_channel(box, starts[box]) for box in boxes}
    music = {box: band(sound, MUSIC_HZ) for box, sound in sounds.items()}
    landmark = music[building.terrace][RATE : 2 * RATE]
    marks = {box: correlation(music[box], landmark).argmax() for box in boxes}
    onsets = []
    for box in chosen:
        spoken = band(sounds[box], SPEECH_HZ)
        fit = correlation(spoken, speech)
        onset = fit.argmax()
        during = slice(onset, onset + len(speech))
        assert abs(np.corrcoef(spoken[during], speech)[0, 1]) > 0.8
        assert level_db(np.delete(spoken, during)) < level_db(spoken[during]) - 30
        ducked_db = level_db(landmark) - level_db(music[box][during])
        assert 10 < ducked_db < 25
        assert level_db(music[box][-RATE:]) == pytest.approx(level_db(landmark), abs=2)
        onsets.append(onset - marks[box])
    apart_ms = abs(onsets[0] - onsets[1]) * 1000 / RATE
    print(
        f"the rooms spoke {apart_ms:.2f} ms apart, over music ducked {ducked_db:.1f} dB"
    )
    assert apart_ms < 5

    start = marks[building.terrace] + onsets[0]
    during = slice(start, start + len(speech))
    third = building.terrace
    assert level_db(band(sounds[third], SPEECH_HZ)) < level_db(landmark) - 30
    assert level_db(music[third][during]) == pytest.approx(level_db(landmark), abs=1)

    after = building.kitchen.get("queue")
    assert [(s["id"], s["state"]) for s in after["songs"]] == [
        (s["id"], s["state"]) for s in queue["songs"]
    ]
    assert after["position_ms"] > queue["position_ms"]
    assert not after["paused"]


def test_stereo_pair_is_one_player_and_both_sides_speak(ha, building, voice):
    kitchen, pair = building.kitchen, [building.hall, building.terrace]
    ids = [kitchen.room(box.name)["id"] for box in pair]
    earlier = {box: len(played(box)) for box in building.boxes}
    try:
        for speaker in ids:
            kitchen.post("site/rename", room=speaker, name="garden")
        until(lambda: len(ha.players()) == 2)
        (player,) = ha.players() - {kitchen.player}
        ha.expect(player, friendly_name="garden")

        ha.act("volume_set", player, volume_level=0.4)

        # Each speaker reports its own volume, which reaches the kitchen a moment later.
        def volumes():
            speakers = kitchen.room("garden")["speakers"]
            return [speaker["volume_percent"] for speaker in speakers]

        until(lambda: volumes() == [40, 40])
        speak(ha, voice, [player])
        until(lambda: all(played(box)[earlier[box] :] for box in pair))
        assert not played(kitchen)[earlier[kitchen] :]
    finally:
        for speaker in ids:
            kitchen.post("site/rename", room=speaker)
    until(lambda: ha.players() == {box.player for box in building.boxes})


def test_speech_just_after_a_power_loss_is_played_once(ha, building, voice):
    victim = building.serving()
    survivors = building.others(victim)
    speech_s = len(reference_speech(ha, voice)) // RATE
    earlier = {box: len(played(box)) for box in survivors}
    victim.cut_power()
    speak(ha, voice, [box.player for box in survivors])
    until(lambda: all(played(box)[earlier[box] :] for box in survivors))
    record_for(survivors, 3 + speech_s)
    first, second = (played(box)[earlier[box] :] for box in survivors)
    assert (len(first), second) == (1, first)


def test_announcement_with_a_volume_plays_with_a_warning(ha, building, voice):
    hall = building.hall
    earlier = len(played(hall))
    ha.act(
        "play_media",
        hall.player,
        media_content_type="music",
        media_content_id=f"media-source://tts/{voice}?message=Hello",
        extra={"volume": 20},
    )
    until(lambda: played(hall)[earlier:])
    assert f"{hall.player} announces at the room's volume" in ha.log.read_text()


def test_failed_announcement_says_why(ha, building):
    for media_id, message in [
        (f"{URL}/manifest.json", "service_validation_error: .*lanradio: "),
        (f"{URL}/api/nothing.mp3", "home_assistant_error: .*HTTP 404"),
        ("doorbell", "neither a URL"),
    ]:
        with pytest.raises(ActionError, match=message):
            ha.act(
                "play_media",
                building.hall.player,
                media_content_type="music",
                media_content_id=media_id,
                announce=True,
            )
