#!/usr/bin/env bash
# Checks the Debian packages in dist/ with lintian, and boots the one for amd64 in virtual machines with mock sound cards.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
. scripts/steps.sh

step lintian --allow-root --fail-on error,warning dist/*.deb
step scripts/box-images.sh
step lan_tests box
finish
