name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # The LAN tests create namespaces, and cannot use Ubuntu's Chromium, which is a snap.
    container:
      # A newer clippy would bring new warnings.
      image: rust:1.95-bookworm
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      # Without this target, Debian's compiler would check the code for Windows, and its version moves.
      - run: rustup target add x86_64-pc-windows-gnu
      # uv fetches the Python that `make lint` needs.
      - uses: astral-sh/setup-uv@v7
      # Caches the compiled dependencies and cargo-nextest.
      - uses: Swatinem/rust-cache@v2
        with:
          cache-on-failure: true
      - run: .ci/run

  portable:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: Swatinem/rust-cache@v2
        with:
          cache-on-failure: true
      - run: scripts/test-portable.sh
        shell: bash

  dependencies:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: make check-dependencies check-advisories
