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
      # This is the rust-version of Cargo.toml. A newer clippy would bring new warnings.
      image: rust:1.100-bookworm
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # uv fetches the Python that `make lint` needs. This action has no major tags.
      - uses: astral-sh/setup-uv@v10.4.2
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
      - uses: actions/checkout@v7
      - run: rustup default 1.100
      - uses: Swatinem/rust-cache@v2
        with:
          cache-on-failure: true
      - run: scripts/test-portable.sh
        shell: bash

  dependencies:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup default 1.100
      - run: make check-dependencies check-advisories
