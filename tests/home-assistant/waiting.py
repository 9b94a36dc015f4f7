"""Waiting for a condition."""

import time

# Generous, because a debug build on a busy machine is slow. Tests that have a real
# limit assert it themselves.
PATIENCE_S = 40
# After a replacement, the nodes and Home Assistant must agree within this time.
AGREEMENT_S = 3


def until(condition, timeout_s=PATIENCE_S):
    """Return the first true result of `condition`, which may also fail meanwhile."""
    deadline = time.monotonic() + timeout_s
    while True:
        try:
            result = condition()
            if result:
                return result
        except (OSError, LookupError) as error:
            result = error
        assert time.monotonic() < deadline, f"still {result!r} after {timeout_s} s"
        time.sleep(0.1)
