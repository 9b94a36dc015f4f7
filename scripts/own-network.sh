#!/bin/sh
# Runs a command in a new network namespace, which has only a loopback interface. Needs root.
exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
