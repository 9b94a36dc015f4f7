# The project's commands. Each needs only make and a Rust toolchain, and installs or names whatever else it uses.

USERS_PATH := $(PATH)
# rustup's folder is on the PATH of new shells only, and nft and ip are often outside a user's PATH.
ifeq (,$(findstring .cargo/bin,$(PATH)))
export PATH := $(if $(wildcard $(HOME)/.cargo/bin/cargo),$(HOME)/.cargo/bin:)$(PATH)
endif
export PATH := $(PATH):/usr/sbin:/sbin
# Nothing that is started from here may send a packet to a real network.
export LANRADIO_INTERFACE := lo
# Incremental compilation makes a first build a quarter slower, so it is used only where it has been used before.
ifeq (,$(wildcard $(or $(CARGO_TARGET_DIR),target)/debug/incremental/*))
export CARGO_INCREMENTAL ?= 0
endif

FUZZ_SECONDS ?= 60
PREFIX ?= $(HOME)/.local
TARGET := $(abspath $(or $(CARGO_TARGET_DIR),target))

.PHONY: help demo install test test-slow lint lint-quick lint-rust check-systems check-windows check-macos check-dependencies check-advisories check-workflows test-lan test-box figures soak fuzz test-fuzz release-check proof packages bench instructions manual reference openapi music clean
# The jobs of `proof` would disturb each other's timing.
.NOTPARALLEL:

help:
	@echo "make demo           play a song to three listeners on this computer, and kill its sender halfway"
	@echo "make install        install lanradio into PREFIX/bin ($(PREFIX)/bin)"
	@echo "make test           the quick tests, including a takeover between real processes; shares the demo's build"
	@echo "make test-slow      the tests that take over a second each, in an optimised build"
	@echo "make lint           formatting, clippy, shellcheck, the web page, Python, docs, and a type check for Windows"
	@echo "make test-lan       tests with network namespaces, a sound server, a browser and other programs; needs root"
	@echo "make test-fuzz      give each fuzz target a fixed number of inputs from a fixed seed"
	@echo "make test-box       the Debian package in virtual machines with mock sound cards; needs root"
	@echo "make figures        measure on a quiet machine and rewrite docs/design/measurements.md; needs root"
	@echo "make soak           the long versions of the tests; needs root"
	@echo "make fuzz           run each fuzz target for FUZZ_SECONDS ($(FUZZ_SECONDS))"
	@echo "make release-check  licences, the HTTP API, Home Assistant, the manual, packages, test-box, the fuzz build, Windows, macOS and ARM; skips what has passed on this commit; needs root"
	@echo "make proof          figures, soak, fuzz and release-check"
	@echo "make packages       build the .deb, .tar.gz, and .zip for Windows and Home Assistant in dist/; SYSTEMS='arm64 windows' limits the systems"
	@echo "make bench          run the criterion benchmarks"
	@echo "make instructions   count the instructions per frame on amd64, arm64 and armhf, under qemu"
	@echo "make manual         build the manual as a web site, in target/manual"
	@echo "make reference      generate docs/openapi.json and the reference pages again, after a change to the HTTP API or the help"
	@echo "make music          compose the demo's music again"
	@echo "make clean          remove everything that was built"

demo:
	@scripts/setup.sh build
	@scripts/demo.sh

install:
	@scripts/setup.sh build
	cargo build --release --locked
	install -d "$(PREFIX)/bin"
	install -m 755 "$${CARGO_TARGET_DIR:-target}/release/lanradio" "$(PREFIX)/bin/lanradio"
	@case ":$(USERS_PATH):" in *":$(PREFIX)/bin:"*) ;; *) echo "lanradio is in $(PREFIX)/bin, which is not on your PATH. Log in again, or add that folder to PATH." ;; esac

test:
	@scripts/setup.sh test
	@scripts/test.sh quick

test-slow:
	@scripts/setup.sh test
	@scripts/test.sh slow

lint: lint-quick lint-rust check-windows

lint-quick:
	@scripts/setup.sh lint
	@scripts/lint.sh

lint-rust:
	@scripts/setup.sh lint
	@scripts/lint-rust.sh

check-systems: check-windows check-macos

check-windows check-macos: check-%:
	@scripts/setup.sh $@
	scripts/cross.sh $* clippy --workspace --exclude lanradio-testkit --lib --bins --profile test -- -D warnings

check-dependencies:
	@scripts/setup.sh cargo-deny
	@PATH="$$PATH:$(TARGET)/cargo-deny/bin" cargo deny --locked check licenses sources bans

# Downloads the RustSec database, so its result can change while the commit stays the same.
check-advisories:
	@scripts/setup.sh cargo-deny
	@PATH="$$PATH:$(TARGET)/cargo-deny/bin" cargo deny --locked check advisories

check-workflows:
	@scripts/setup.sh actionlint
	@PATH="$$PATH:$(TARGET)/actionlint/bin" actionlint .github/workflows/*.yml

test-lan:
	@scripts/setup.sh test-lan
	cargo nextest run --workspace --locked --cargo-profile $(or $(TEST_PROFILE),optimised) --test lan </dev/null

test-fuzz:
	@scripts/setup.sh fuzz
	@scripts/fuzz.sh fixed

test-box:
	@scripts/setup.sh test-box
	@scripts/packages.sh amd64
	@scripts/test-box.sh

figures:
	@scripts/setup.sh figures
	@scripts/figures.sh

soak:
	@scripts/setup.sh test-lan
	@scripts/soak.sh

fuzz:
	@scripts/setup.sh fuzz
	@scripts/fuzz.sh $(FUZZ_SECONDS)

release-check:
	@scripts/setup.sh release-check
	@scripts/release-check.sh

proof:
	@$(MAKE) --no-print-directory --keep-going figures soak fuzz release-check

packages:
	@scripts/setup.sh packages
	@scripts/packages.sh $(SYSTEMS)

bench:
	@scripts/setup.sh build
	cargo bench --locked --features criterion

instructions:
	@scripts/setup.sh release-check
	@scripts/instructions.sh

manual:
	@scripts/setup.sh manual
	PATH="$(TARGET)/mdbook/bin:$$PATH" mdbook build --dest-dir "$(TARGET)/manual"

# The page of routes is made from the OpenAPI description, so that comes first.
reference openapi:
	@scripts/setup.sh build
	LANRADIO_REWRITE=1 cargo test --workspace --locked --lib openapi::tests::committed_description -- --include-ignored
	LANRADIO_REWRITE=1 cargo test --workspace --locked --test manual generated:: -- --include-ignored

music:
	@scripts/setup.sh test
	@scripts/music.sh

clean:
	cargo clean
	rm -rf dist demo-out fuzz/target fuzz/artifacts
