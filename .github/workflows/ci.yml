name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 90 # with a cold build cache
    # Steps run as root on Debian, whose packages provide the test servers. The tests need
    # privileges to create namespaces, and an init process to reap the processes they kill.
    container:
      image: debian:bookworm
      options: --privileged --init
    steps:
      - name: Install base packages
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git openssl procps python3
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility and upgrade tests build released commits
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run

  # The job above runs the same tests under Wine.
  windows:
    runs-on: windows-latest
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: Build
        run: |
          go build ./cmd/... ./plugins/...
          go build -o bin/fairlead.exe ./cmd/fairlead
          go build -o bin/adapters/fairlead-adapter-file.exe ./plugins/file
      - run: go test -count=1 -v -run '^TestWindows|AnotherSystem' ./plugins/file
      - run: go test -count=1 -v ./integration/windows
