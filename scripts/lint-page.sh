#!/usr/bin/env bash
# Checks the web page's formatting, lints and types, and runs its unit tests.
# The types are JSDoc comments; those of the API are generated from docs/openapi.json.
set -euo pipefail
cd "$(dirname "$0")/.."

# These scripts predate the check, or are vendored; vendor.d.ts has their types. Every other script is checked.
unchecked='/(blake3|vendor|.*\.min)\.js$'
mapfile -t scripts < <(find web -name '*.js' -not -path 'web/tests/*' | grep -Ev "$unchecked")
mapfile -t tests < <(find web/tests -name '*.js')
# The tools are installed outside the source tree, because one of their packages has a Cargo.toml.
tools=${CARGO_TARGET_DIR:-target}/page-lint
mkdir -p "$tools"
cp -p scripts/page/{.npmrc,package.json,package-lock.json,eslint.config.mjs} "$tools"
# openapi-typescript needs the API of TypeScript 5, so the compiler that checks the types is installed under another name.
tsc=$tools/node_modules/typescript-7/bin/tsc
strict=(--noEmit --allowJs --checkJs --strict --target es2022 --module es2022 --moduleResolution bundler)

set -x
[ "$tools/node_modules" -nt "$tools/package-lock.json" ] || npm ci --prefix "$tools" --ignore-scripts --no-audit --no-fund
"$tools/node_modules/.bin/prettier" --ignore-path web/.prettierignore --check web
"$tools/node_modules/.bin/openapi-typescript" docs/openapi.json --root-types --root-types-no-schema-prefix \
    --output web/model/api.d.ts
"$tools/node_modules/.bin/eslint" --config "$tools/eslint.config.mjs" --max-warnings 0 "${scripts[@]}" "${tests[@]}" scripts/page/eslint.config.mjs
"$tsc" "${strict[@]}" "${scripts[@]}"
# Only the tests may use Node.js, so they are checked separately.
"$tsc" "${strict[@]}" --skipLibCheck --typeRoots "$tools/node_modules/@types" --types node "${tests[@]}"
node --import ./web/tests/support/browser.js --test --test-reporter spec web/tests/*.test.js
