#!/usr/bin/env bash
# Odd files of other people, for `make release-check`: the test data of mutagen, which reads tags and has collected them for twenty years.
#
#   scripts/samples.sh FOLDER
set -euo pipefail
folder=${1:?usage: scripts/samples.sh FOLDER}
mkdir -p "$folder"
python3 -m pip download --quiet --no-deps --no-binary :all: --dest "$folder" mutagen==1.48.1 || {
    echo "$0: cannot fetch mutagen's source package with pip: say LANRADIO_SAMPLES=FOLDER for files of your own" >&2
    exit 1
}
tar -xzf "$folder"/mutagen-*.tar.gz -C "$folder" --wildcards '*/tests/data/*'
