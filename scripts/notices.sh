#!/usr/bin/env bash
# Prints a package's LICENSES.txt: what the program contains, and each licence text and notice once.
#
#   scripts/notices.sh TRIPLE
set -euo pipefail
cd "$(dirname "$0")/.."
[ $# = 1 ] || { echo "usage: $0 TRIPLE" >&2; exit 2; }
export LC_ALL=C

crates=$(cargo tree --locked --edges normal,no-proc-macro --target "$1" --prefix none --no-dedupe --format '{p}  {l}  {r}' |
    grep -v '^lanradio[ -]' | sort -u)

files=(LICENSE-* web/*.LICENSE)
while read -r name version terms; do
    # Code that a crate has taken from another project has its licence in a subfolder.
    found=$(find "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"$name-${version#v}" -type f ! -name '*.rs' \
        \( -iname 'licen[cs]e*' -o -iname 'copying*' -o -iname 'copyright*' -o -iname 'notice*' \) | sort)
    if [ -n "$found" ]; then
        mapfile -t -O ${#files[@]} files <<<"$found"
    elif [[ $terms != 'MIT OR Apache-2.0  '* ]]; then
        # Apache-2.0 is met by our copy of its text. Most other licences require the crate's own copyright line.
        echo "$0: $name $version has no licence file: use a version that has one" >&2
        exit 1
    fi
done <<<"$crates"
# MinGW's runtime is linked statically.
[[ $1 != *-windows-gnu ]] || files+=(/usr/share/doc/mingw-w64-common/copyright)

cat packaging/notices.txt
printf '\n%s\n' "$crates"
sha256sum "${files[@]}" | awk '!seen[$1]++' | while read -r _ file; do
    printf '\n==== %s\n\n' "${file#*/registry/src/*/}"
    cat "$file"
done
