#!/bin/sh
# Stands in for a C compiler where nothing is linked: writes empty objects.
while [ $# -gt 0 ]; do
    [ "$1" != -o ] || : >"$2"
    shift
done
