#!/usr/bin/env bash
# Installs the pinned packages of scripts/python/NAME.txt into the virtual environment target/python/NAME, unless it has them.
#
#   scripts/python-env.sh lint|home-assistant
#
# Home Assistant needs a newer Python than most distributions have.
set -euo pipefail
cd "$(dirname "$0")/.."

version=3.14
pinned=scripts/python/$1.txt
root=$(realpath -m "${CARGO_TARGET_DIR:-target}")/python
venv=$root/$1

# pipx and uv's own installer put it there, which a shell may not have on its PATH yet.
PATH=$PATH:$HOME/.local/bin

say() { echo "lanradio set-up: $*" >&2; }
has() { command -v "$1" >/dev/null; }

how_to_install_uv() {
    if has pipx; then
        echo 'pipx install uv'
    elif has apt-get; then
        echo 'sudo apt-get install pipx && pipx install uv'
    elif has brew; then
        echo 'brew install uv'
    else
        echo 'curl -LsSf https://astral.sh/uv/install.sh | sh'
    fi
}

find_python() {
    # A shim of pyenv can be on the PATH without working.
    if "python$version" -c 'import ensurepip' 2>/dev/null; then
        command -v "python$version"
    elif has micromamba; then
        [ -x "$root/$version/bin/python" ] ||
            micromamba create --quiet --yes --prefix "$root/$version" --override-channels --channel conda-forge "python=$version" >&2 || return
        echo "$root/$version/bin/python"
    elif has uv; then
        uv python install --no-bin "$version" >&2 && uv python find "$version"
    else
        say "Python $version is missing: install it with its venv module, or install uv, which fetches it, with:  $(how_to_install_uv)"
        return 1
    fi
}

if cmp -s "$pinned" "$venv/requirements.txt" && [ -x "$venv/bin/python" ]; then exit 0; fi
say "installing $pinned into $venv"
python=$(find_python)
"$python" -m venv --clear "$venv"
# The lists are complete, or leave packages out on purpose.
"$venv/bin/pip" install --quiet --no-deps --no-compile --requirement "$pinned" >&2
cp "$pinned" "$venv/requirements.txt"
