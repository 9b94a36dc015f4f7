#!/usr/bin/env bash
# Lints all Python, and type-checks the Home Assistant integration against Home Assistant's own types.
set -euo pipefail
cd "$(dirname "$0")/.."

tools=${CARGO_TARGET_DIR:-target}/python/lint
integration=packaging/home-assistant/custom_components/lanradio
scripts/python-env.sh lint

set -x
"$tools/bin/ruff" format --no-cache --check
"$tools/bin/ruff" check --no-cache
# A custom integration is read from translations/, and Home Assistant's tools read strings.json.
cmp $integration/strings.json $integration/translations/en.json
# A type from a package that scripts/python/lint.txt lacks would silently be Any.
"$tools/bin/mypy" --strict --disallow-any-unimported --enable-error-code explicit-override --cache-dir "$tools/cache" $integration
