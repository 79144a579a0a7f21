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
      - run: .ci/run

  # The full suite runs the same tests under Wine.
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
      - name: Install MSMQ
        shell: powershell
        run: Install-WindowsFeature MSMQ-Server; Start-Service MSMQ
      - run: go test -count=1 -v ./integration/msmq
        env:
          FAIRLEAD_TEST_MSMQ: "1"

  # The job ci has only a scripted peer for SQL Server.
  sqlserver:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    services:
      sqlserver:
        image: mcr.microsoft.com/mssql/server:2022-latest
        env:
          ACCEPT_EULA: "Y"
          MSSQL_SA_PASSWORD: Test-only-1433
        ports: ["127.0.0.1:1433:1433"]
        options: >-
          --health-cmd "/opt/mssql-tools18/bin/sqlcmd -C -U sa -P Test-only-1433 -Q 'SELECT 1'"
          --health-interval 5s --health-retries 36
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: |
          echo '{driver: sqlserver, address: "127.0.0.1:1433", database: master, user: sa, password: Test-only-1433, insecure_skip_verify: true}' >server.yaml
          make test-server ADAPTER=sql ENDPOINT=server.yaml

  # The full suite runs the chart's pods in namespaces, without an API server.
  automation:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: debian:bookworm
      options: --privileged --init
    steps:
      - name: Install base packages
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git iproute2 make openssl
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: make -k test-kubernetes test-ansible

  # The image and the chart on a complete cluster. The runner has Docker, kind, kubectl and Helm.
  kind:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: packaging/helm/try
