"""A minimal AirPlay 1 (RAOP) sender, which plays a tone until it gets SIGTERM.

Usage: airplay_phone.py HOST HZ [PASSWORD]

It sends unencrypted ALAC. Ready-made senders do not suit this test: shairport-sync
3.3.8 cannot decode pyatv's audio, and PulseAudio sometimes aborts while it connects.
"""

import hashlib
import itertools
import math
import re
import signal
import socket
import struct
import sys
import threading
import time

RTSP_PORT = 5000
RATE = 44_100
PACKET_FRAMES = 352
LATENCY_FRAMES = 2 * RATE
PACKETS_PER_SYNC = 125
DESCRIPTION = (
    "v=0\r\n"
    "m=audio 0 RTP/AVP 96\r\n"
    "a=rtpmap:96 AppleLossless\r\n"
    f"a=fmtp:96 {PACKET_FRAMES} 0 16 40 10 14 2 255 0 0 {RATE}\r\n"
)


class Session:
    """The RTSP connection to the speaker."""

    def __init__(self, host: str, password: str) -> None:
        self.stream = socket.create_connection((host, RTSP_PORT)).makefile("rwb")
        self.url = f"rtsp://{host}/1"
        self.password = password
        self.nonce = ""
        self.numbers = itertools.count(1)

    def request(self, method: str, *headers: str, body: str = "") -> str:
        """Return the head of the response, or exit if the speaker refuses."""
        lines = [
            f"{method} {self.url} RTSP/1.0",
            f"CSeq: {next(self.numbers)}",
            f"Content-Length: {len(body)}",
            "User-Agent: lanradio-test",
            *headers,
        ]
        if self.nonce:
            lines.append(self.authorization(method))
        self.stream.write("\r\n".join([*lines, "", body]).encode())
        self.stream.flush()
        head = "\n".join(iter(lambda: self.stream.readline().decode().strip(), ""))
        if not self.nonce and (challenge := re.search('nonce="([^"]*)"', head)):
            self.nonce = challenge[1]
            return self.request(method, *headers, body=body)
        if not head.startswith("RTSP/1.0 200"):
            sys.exit(f"{method} is refused: {head}")
        return head

    def authorization(self, method: str) -> str:
        """Return the header for digest authentication (RFC 2069)."""

        def md5(*parts: str) -> str:
            return hashlib.md5(":".join(parts).encode()).hexdigest()

        response = md5(
            md5("iTunes", "raop", self.password), self.nonce, md5(method, self.url)
        )
        return (
            'Authorization: Digest username="iTunes", realm="raop", '
            f'nonce="{self.nonce}", uri="{self.url}", response="{response}"'
        )


def ntp(seconds: float) -> bytes:
    return struct.pack(">Q", int(seconds * 2**32))


def alac(samples: list[int]) -> bytes:
    """Pack mono samples into an uncompressed stereo ALAC frame."""
    pcm = b"".join(struct.pack(">hh", sample, sample) for sample in samples)
    head = 1 << 20 | 1  # 23 bits: a channel pair, not compressed
    end = 0b111 << 6  # 3 bits, and the padding to a whole byte
    bits = (head << 8 * len(pcm) | int.from_bytes(pcm)) << 9 | end
    return bits.to_bytes(len(pcm) + 4)


def answer_timing(timing: socket.socket) -> None:
    """Let the speaker measure this computer's clock."""
    while True:
        query, speaker = timing.recvfrom(64)
        timing.sendto(
            b"\x80\xd3\x00\x07" + bytes(4) + query[24:32] + 2 * ntp(time.monotonic()),
            speaker,
        )


def play(
    hz: int, udp: socket.socket, audio: tuple[str, int], control: tuple[str, int]
) -> None:
    """Send the tone in real time, and tie it to the clock once a second."""
    began = time.monotonic()
    for number in itertools.count():
        frame = number * PACKET_FRAMES
        due = began + frame / RATE
        time.sleep(max(0.0, due - time.monotonic()))
        timestamp = LATENCY_FRAMES + frame
        if number % PACKETS_PER_SYNC == 0:
            udp.sendto(
                struct.pack(
                    ">BBHI8sI",
                    0x80 if number else 0x90,
                    0xD4,
                    4,
                    frame,
                    ntp(due),
                    timestamp,
                ),
                control,
            )
        samples = [
            round(8_000 * math.sin(math.tau * hz * at / RATE))
            for at in range(frame, frame + PACKET_FRAMES)
        ]
        header = struct.pack(
            ">BBHII", 0x80, 0x60 if number else 0xE0, number % 2**16, timestamp, 1
        )
        udp.sendto(header + alac(samples), audio)


def main(host: str, hz: str, password: str = "") -> None:
    control = socket.socket(type=socket.SOCK_DGRAM)
    timing = socket.socket(type=socket.SOCK_DGRAM)
    control.bind(("", 0))
    timing.bind(("", 0))
    threading.Thread(target=answer_timing, args=[timing], daemon=True).start()

    session = Session(host, password)
    session.request("ANNOUNCE", "Content-Type: application/sdp", body=DESCRIPTION)
    own_ports = (
        f"control_port={control.getsockname()[1]};timing_port={timing.getsockname()[1]}"
    )
    head = session.request(
        "SETUP", f"Transport: RTP/AVP/UDP;unicast;mode=record;{own_ports}"
    )
    addresses = {
        name: (host, int(port)) for name, port in re.findall(r"(\w+)_port=(\d+)", head)
    }
    session.request("RECORD", f"RTP-Info: seq=0;rtptime={LATENCY_FRAMES}")
    session.request(
        "SET_PARAMETER", "Content-Type: text/parameters", body="volume: 0.0\r\n"
    )

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        play(int(hz), control, addresses["server"], addresses["control"])
    except KeyboardInterrupt:
        session.request("TEARDOWN")


if __name__ == "__main__":
    main(*sys.argv[1:])
