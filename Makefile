# The few things one does here. `make demo` and `make test` need a Rust toolchain and make, and find the rest.

USERS_PATH := $(PATH)
# rustup's folder is on the PATH of new shells only; nft and ip live where a user's PATH often does not look.
ifeq (,$(findstring .cargo/bin,$(PATH)))
export PATH := $(if $(wildcard $(HOME)/.cargo/bin/cargo),$(HOME)/.cargo/bin:)$(PATH)
endif
export PATH := $(PATH):/usr/sbin:/sbin
# Nothing that is started from here may send a packet to a real network.
export LANRADIO_INTERFACE := lo

FUZZ_SECONDS ?= 60
PREFIX ?= $(HOME)/.local

.PHONY: help demo test check-systems proof packages bench fuzz soak music install clean

help:
	@echo "make demo     hear it work: a sender and three listeners on this machine, about a minute after the build"
	@echo "make test     everything that must be true: format, lints, docs, tests and fuzz targets (some 40 minutes on two cores)"
	@echo "make proof    the full counts and figures, written to docs/measurements.md (over four hours)"
	@echo "make packages .deb, .tar.gz and the .zip for Windows, in dist/; SYSTEMS='arm64 windows' for some of them"
	@echo "make check-systems  type-check and lint the code for Windows and macOS"
	@echo "make bench    the criterion benches"
	@echo "make soak     random runs of the simulator until one fails or it is stopped; prints the failing seed"
	@echo "make fuzz     each fuzz target for FUZZ_SECONDS ($(FUZZ_SECONDS))"
	@echo "make music    compose the demo's music anew (needs ffmpeg)"
	@echo "make install  put lanradio into PREFIX/bin ($(PREFIX)/bin)"
	@echo "make clean    remove what was built"

demo:
	@scripts/setup.sh build
	@scripts/demo.sh

test:
	@scripts/setup.sh test
	@scripts/test.sh

check-systems:
	@scripts/setup.sh check-systems
	scripts/cross.sh windows clippy --lib --bins --profile test -- -D warnings
	scripts/cross.sh macos clippy --lib --bins --profile test -- -D warnings

packages:
	@scripts/setup.sh packages
	@scripts/packages.sh $(SYSTEMS)

proof:
	@scripts/setup.sh proof
	@scripts/proof.sh

bench:
	@scripts/setup.sh build
	cargo bench --locked

fuzz:
	@scripts/setup.sh test
	@scripts/fuzz.sh $(FUZZ_SECONDS)

soak:
	@scripts/setup.sh build
	@scripts/soak.sh

music:
	@scripts/setup.sh test
	@scripts/music.sh

install:
	@scripts/setup.sh build
	cargo build --release --locked
	install -d "$(PREFIX)/bin"
	install -m 755 "$${CARGO_TARGET_DIR:-target}/release/lanradio" "$(PREFIX)/bin/lanradio"
	@case ":$(USERS_PATH):" in *":$(PREFIX)/bin:"*) ;; *) echo "lanradio is in $(PREFIX)/bin, where this shell does not look yet: log in again, or put that folder into PATH" ;; esac

clean:
	cargo clean
	rm -rf dist demo-out fuzz/target fuzz/artifacts
