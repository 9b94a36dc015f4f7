"""Constants of the lanradio integration."""

import logging
from typing import Final

DOMAIN: Final = "lanradio"
LOGGER = logging.getLogger(__package__)

# In a config entry's data: the last known URL of each speaker's computer.
CONF_PAGES: Final = "pages"
# In a config entry's data: the speakers of each room, by the key of its device.
CONF_ROOMS: Final = "rooms"

DEFAULT_PORT: Final = 7777

# The calls of one action start together. This wait also lets those of a player group
# or of parallel actions join.
GATHER_S: Final = 0.05
