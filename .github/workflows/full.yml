# The full suite, with new seeds. It runs every night, and the release workflow requires it.
name: Full suite

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  # The matrix comes from .ci/groups.yaml, so a new part needs no change here.
  parts:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # this job's almost empty cache would take the key of the others
      - id: list
        shell: bash
        run: |
          names=$(.ci/run parts | jq -cRn '[inputs]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  full:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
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
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git maven openssl procps python3
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility and upgrade tests build released commits
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run full "$PART"
        env:
          PART: ${{ matrix.part }}
      - name: Keep the results
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: test-results-${{ matrix.part }}
          path: bin/test
          if-no-files-found: ignore # lint and package have none
