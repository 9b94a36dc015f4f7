#!/usr/bin/env bash
# Lints and type-checks the web page's scripts. The types are JSDoc comments; those of the API are generated from docs/openapi.json.
set -euo pipefail
cd "$(dirname "$0")/.."

# These scripts predate the check, or are vendored; vendor.d.ts has their types. Every other script is checked.
unchecked='/(blake3|vendor|.*\.min)\.js$'
mapfile -t scripts < <(find web -name '*.js' | grep -Ev "$unchecked")
# The tools are installed outside the source tree, because one of their packages has a Cargo.toml.
tools=${CARGO_TARGET_DIR:-target}/page-lint
mkdir -p "$tools"
cp -p scripts/page/{.npmrc,package.json,package-lock.json,eslint.config.mjs} "$tools"

set -x
[ "$tools/node_modules" -nt "$tools/package-lock.json" ] || npm ci --prefix "$tools" --ignore-scripts --no-audit --no-fund
"$tools/node_modules/.bin/openapi-typescript" docs/openapi.json --root-types --root-types-no-schema-prefix \
    --output web/model/api.d.ts
"$tools/node_modules/.bin/eslint" --config "$tools/eslint.config.mjs" --max-warnings 0 "${scripts[@]}" scripts/page/eslint.config.mjs
"$tools/node_modules/.bin/tsc" --noEmit --allowJs --checkJs --strict --target es2022 --module es2022 --moduleResolution bundler "${scripts[@]}"
