"""A client for lanradio's HTTP API. It knows nothing of Home Assistant."""

from .client import Client
from .errors import (
    LanradioError,
    NotSentError,
    PasswordError,
    RefusedError,
    UnreachableError,
    UnsupportedError,
)
from .failover import Failover
from .models import MAIN_STATION, Bells, Json, NowPlaying, Room, Site, Station
from .node import Node

__all__ = [
    "MAIN_STATION",
    "Bells",
    "Client",
    "Failover",
    "Json",
    "LanradioError",
    "Node",
    "NotSentError",
    "NowPlaying",
    "PasswordError",
    "RefusedError",
    "Room",
    "Site",
    "Station",
    "UnreachableError",
    "UnsupportedError",
]
