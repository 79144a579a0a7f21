# Build, test and check Fairlead. `make` alone builds everything into bin/.
# `make help` prints each comment that begins with "# TARGET: ".

GO       ?= go
SOURCE_VERSION := $(shell sed -n 's/^const Version = "\(.*\)".*/\1/p' internal/contract/product/product.go)
VERSION  ?= $(SOURCE_VERSION)
COMMIT   ?= $(shell git rev-parse --short=12 HEAD 2>/dev/null)
ADAPTERS := $(notdir $(patsubst %/main.go,%,$(wildcard plugins/*/main.go)))
TOOLS    := $(CURDIR)/bin/tools
PROTOS   := sdk/proto/adapter.proto runtime/ledger/ledgerpb/ledger.proto runtime/transport/peerpb/adapters.proto runtime/transport/peerpb/history.proto runtime/transport/peerpb/peer.proto runtime/transport/peerpb/witness.proto runtime/transport/peerpb/traffic.proto runtime/transport/peerpb/drafts.proto runtime/transport/peerpb/waits.proto internal/contract/profiling/profilingpb/profiling.proto internal/control/keptdump/keptdumppb/keptdump.proto internal/journal/journalpb/journal.proto runtime/internal/erasure/erasurepb/erasure.proto runtime/internal/stored/storedpb/stored.proto runtime/internal/historypages/historypagespb/historypages.proto runtime/node/internal/sessionsync/sessionpb/session.proto
FUZZTIME ?= 20s
CHAOS_ROUNDS ?= 20
KILLS    ?= 200
DEPLOYMENTS ?= 100
SCENARIOS ?= 500
SEEDS    ?= 100000
SOAK     ?= 30m
BASE     ?= HEAD
COUNT    ?= 3

GOTESTSUM_VERSION  := v1.13.0
GOLANGCI_LINT      := v2.16.0
PROTOC_GEN_GO      := v1.36.12
PROTOC_GEN_GO_GRPC := v1.6.2
VTPROTOBUF         := v0.6.1
NFPM               := v2.49.1
GOVULNCHECK        := v1.11.0

# Static binaries without the build machine's paths or gRPC's trace pages (a third of each adapter).
# The commit comes from here and not from Go's VCS stamp, which fails in a checkout that another
# user owns. The flags are exported so that binaries, tests and the builds that tests start all
# share one compilation. It leaves out debug information, which the linker would strip anyway.
BUILD_FLAGS := -buildvcs=false -trimpath -tags=grpcnotrace -gcflags=all=-dwarf=false
export GOFLAGS := $(strip $(filter-out $(BUILD_FLAGS),$(shell $(GO) env GOFLAGS)) $(BUILD_FLAGS))
export CGO_ENABLED := 0
# The compiler and linker trade memory for time.
TOOLCHAIN := GOGC=400 $(GO)
LDFLAGS   := -ldflags '-s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)'
BUILD     := $(TOOLCHAIN) build $(LDFLAGS)

# .ci/groups.yaml names the tests of each target, and internal/testkit/testrun runs them. `make lint` runs vet.
export GOTESTSUM := $(TOOLS)/gotestsum-$(GOTESTSUM_VERSION)
TESTRUN := GO=$(GO) $(GO) run ./internal/testkit/testrun $(TESTFLAGS)

.DEFAULT_GOAL := all
.PHONY: all help one packages demo compile-demo bench bench-report bench-features vuln generate fuzz chaos soak clean servers gate-servers bin/fairlead
.PHONY: image check-tag publish test-server test-kubernetes test-image test-ansible test-arm64
.PHONY: check test test-short test-gate test-all test-parts edited-parts test-long test-protocol1 test-race lint lint-go lint-java lint-python lint-workflows

# all: bin/fairlead, and in bin/adapters one fairlead-adapter-NAME per folder in plugins/, the queue
# server and the demo
all: bin/fairlead bin/adapters/fairlead-queue-server bin/adapters/fairlead-demo $(ADAPTERS:%=bin/adapters/fairlead-adapter-%)

# help: list the targets
help:
	@awk '/^# [a-z0-9-]+: / { printf "%-17s%s\n", $$2, substr($$0, length($$2) + 4); listed = 1; next } \
		listed && /^# / { printf "%-17s%s\n", "", substr($$0, 3); next } { listed = 0 }' Makefile

# These targets always run, because Go's build cache decides what is up to date.
bin/fairlead:
	$(call build,./cmd/fairlead)

bin/adapters/fairlead-queue-server: FORCE
	$(call build,./cmd/fairlead-queue-server)

bin/adapters/fairlead-adapter-%: FORCE
	$(call build,./plugins/$*)

bin/adapters/fairlead-demo: FORCE
	$(call build,./cmd/fairlead-demo)

.PHONY: FORCE
FORCE:

define build
	@echo "Building $@"
	@$(BUILD) -o $@ $(1)
endef

DEMO_ADAPTERS := ftp pop3 queue
DEMO_PACKAGES := ./cmd/fairlead ./cmd/fairlead-demo $(DEMO_ADAPTERS:%=./plugins/%)

# demo: three nodes move messages while the owner is killed, then check for loss and duplicates
demo: compile-demo bin/fairlead bin/adapters/fairlead-demo $(DEMO_ADAPTERS:%=bin/adapters/fairlead-adapter-%)
	bin/fairlead demo

# Compiling for all five programs at once keeps every core busy. The builds that follow report errors.
compile-demo:
	@total=$$($(GO) list -deps $(DEMO_PACKAGES) | wc -l); n=0; \
	$(TOOLCHAIN) list -export -v $(LDFLAGS) $(DEMO_PACKAGES) 2>&1 >/dev/null | while read -r package; do \
		[ $$((n % 50)) != 0 ] || echo "Compiling package $$((n + 1)) of at most $$((total))"; \
		n=$$((n + 1)); \
	done

# The failover test runs these programs. The short tests build what they need themselves.
TEST_PROGRAMS := bin/fairlead bin/adapters/fairlead-adapter-file

# test: ownership, the ledger, the exchange, the SDK, the FTP, POP3 and queue adapters, and one failover
# of real processes; needs no root and installs nothing
test: $(TEST_PROGRAMS) $(GOTESTSUM)
	@$(TESTRUN) quick

# one: the tests of the package PKG that match RUN, such as `make one PKG=runtime/config RUN=GuessedKeys`;
# ARGS has more flags for go test. For a package in integration/ or configs/, it builds the programs first.
ONE_DIR := $(patsubst ./%,%,$(PKG))
one: export FAIRLEAD_ADAPTER_COPIES := off
one: $(if $(filter integration/% configs/%,$(ONE_DIR)),all)
	@[ -n "$(PKG)" ] || { echo "usage: make one PKG=DIRECTORY [RUN=REGEXP] [ARGS=FLAGS]" >&2; exit 2; }
	$(GO) test ./$(ONE_DIR) -count=1 -v -run '$(subst ','\'',$(value RUN))' $(ARGS)

# test-short: `make test`, with the short tests that `make test` leaves to the gate
test-short: $(TEST_PROGRAMS) $(GOTESTSUM)
	@$(TESTRUN) short

# test-race: test-short, with the short tests under the race detector; needs a C compiler
test-race: $(TEST_PROGRAMS) $(GOTESTSUM)
	@$(TESTRUN) -race short

# test-gate: what .ci/run tests in addition to `make test`
test-gate: all gate-servers $(GOTESTSUM)
	@$(TESTRUN) gate

# test-long: the tests without -short, integration/ included
test-long: all $(GOTESTSUM)
	@$(TESTRUN) long

# test-protocol1: the boundary between runtime and adapters, with version 1 of the adapter protocol
test-protocol1: $(GOTESTSUM)
	@$(TESTRUN) part protocol1

# test-all: the parts of the full suite that PARTS names, or all of them. The generated tests add seeds
# that follow from SUITE_SEED, which is new in every run unless it is set.
SUITE_SEED ?= $(shell date +%s)
test-all: export FAIRLEAD_FULL_SUITE := 1
test-all: export FAIRLEAD_SUITE_SEED := $(SUITE_SEED)
test-all: all servers $(GOTESTSUM)
	@echo "make test-all SUITE_SEED=$$FAIRLEAD_SUITE_SEED repeats this run's seeds"
	@all=$$($(TESTRUN) parts) || exit; failed=; \
	for part in $(or $(PARTS),$$(echo "$$all" | cut -d' ' -f1)); do \
		echo "Part $$part"; $(TESTRUN) part $$part || failed="$$failed $$part"; \
	done; \
	[ -z "$$failed" ] || { echo "Failed parts:$$failed" >&2; exit 1; }

# test-parts: list the parts that test-all runs
test-parts:
	@$(TESTRUN) parts

# edited-parts: list the parts that test the packages edited since BASE (HEAD)
edited-parts:
	@$(TESTRUN) -base $(BASE) edited-parts

# test-server: the tests of ADAPTER on the server that the YAML file ENDPOINT describes; see docs/reference/tested.md
SERVER_TESTS_sql       := ./plugins/sql/internal/receive ./plugins/sql/internal/send ./plugins/sql/internal/database
SERVER_TESTS_queue     := -run '^TestUserServer' ./plugins/queue ./plugins/queue/internal/kafka
SERVER_TESTS_s3        := -run '^TestUserServer' ./plugins/s3
SERVER_TESTS_azureblob := -run '^TestUserServer' ./plugins/azureblob
test-server:
	@[ -n "$(SERVER_TESTS_$(ADAPTER))" ] && [ -f "$(ENDPOINT)" ] || \
		{ echo "usage: make test-server ADAPTER=sql|queue|s3|azureblob ENDPOINT=FILE" >&2; exit 2; }
	FAIRLEAD_TEST_ENDPOINT="$$(realpath "$(ENDPOINT)")" $(GO) test -count=1 -p 1 -timeout 60m -v $(SERVER_TESTS_$(ADAPTER))

# test-kubernetes: the Helm chart on a real API server, and its pods in namespaces; needs root on Debian
test-kubernetes: all
	integration/servers/install helm kubernetes busybox haproxy prometheus
	FAIRLEAD_TEST_KUBERNETES=1 $(GO) test -count=1 -timeout 30m -v ./integration/kubernetes

# test-image: both container images, on Podman or else Docker; needs root on Debian
test-image: all
	$(call servers,podman)
	$(GO) test -count=1 -timeout 45m -v -run TestImage ./integration/container

# test-ansible: the playbook and the Debian package in three containers; needs root on Debian
test-ansible:
	integration/servers/install ansible
	$(MAKE) packages SYSTEMS=linux ARCHES=$(shell $(GO) env GOARCH)
	packaging/ansible/try bin/packages/fairlead_*.deb

# test-arm64: the demo of the arm64 build, under QEMU; needs root on Debian, and Linux 6.7 or later
test-arm64:
	GOARCH=arm64 $(BUILD) -o bin/arm64/fairlead ./cmd/fairlead
	GOARCH=arm64 $(BUILD) -o bin/arm64/adapters/fairlead-demo ./cmd/fairlead-demo
	$(foreach a,$(DEMO_ADAPTERS),GOARCH=arm64 $(BUILD) -o bin/arm64/adapters/fairlead-adapter-$(a) ./plugins/$(a) &&) true
	packaging/try-arm64 bin/arm64 --items 100 --size 1000000 --rate 5

# check: lint, and the tests that the changes since BASE (HEAD) affect, the short ones COUNT (3)
# times under the race detector
check: lint all $(GOTESTSUM)
	@$(TESTRUN) -base $(BASE) -count $(COUNT) affected

GATE_SERVERS := vsftpd sshd samba seaweedfs azurite rclone dovecot exim rabbitmq postgres mariadb nginx nginx-stream xml mono hl7 kafka artemis classic jms mina camel as2lib guest

# servers: unpack the real servers that tests use, from Debian's packages, where that is possible
servers: gate-servers
	$(call servers,proftpd pureftpd pyftpd courier zeep nats kcat lftp archivers msi gnupg rabbitmq4 proton kdc pgtools pgbouncer postgres18 mariadb-client mysql minio python ruby prometheus haproxy helm keepalived msmq-relay openpyxl wine)
	$(call servers,openapi-generator openapi-python podman)
	$(call servers,cyrus postfix squid glewlwyd openas2 pyas2 jq-manual e-invoice spring apicurio avro confluent)

# gate-servers: only the servers that the gate uses
gate-servers:
	$(call servers,$(GATE_SERVERS))

define servers
	@if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
		integration/servers/install $(1); \
	else \
		echo "$@: not root, or no apt-get: cannot install the servers that tests use"; \
	fi
endef

# bench: every benchmark, with allocations
bench: all
	$(GO) test -run '^$$' -bench . -benchmem -timeout 90m ./...

# bench-report: the main benchmarks as tables; ROWS selects some by a regular expression, and
# FAIRLEAD_BENCH_BENTO names a Bento binary to compare with
bench-report: $(if $(FAIRLEAD_BIN),,all) servers
	@GO=$(GO) $(GO) run ./internal/testkit/benchreport -rows '$(ROWS)'

# bench-features: CPU time, memory and growth of every step, adapter, main command and page, worst
# first; ROWS selects some by a regular expression, and FAIRLEAD_SEED repeats the inputs
bench-features: export FAIRLEAD_BENCH_ROWS := $(value ROWS)
bench-features: $(if $(FAIRLEAD_BIN),,all)
	$(GO) test -v -run '^$$' -bench '^BenchmarkFeatures$$' -benchtime 1x -timeout 90m ./integration/bench

# lint: Go, Python, Java and the GitHub workflows
lint: lint-python lint-java lint-workflows lint-go

# The first run compiles golangci-lint, which takes minutes.
lint-go: $(TOOLS)/golangci-lint-$(GOLANGCI_LINT)
	$< run ./...

lint-python:
	$(call linter,ruff,ruff,ruff check .)
	$(call linter,mypy,mypy and types-protobuf,cd sdk/python && mypy --strict)

lint-java:
	CI=$(CI) integration/servers/lint-java

lint-workflows:
	$(call linter,actionlint,actionlint,actionlint .github/workflows/*.yml)

# linter PROGRAM,PACKAGES,COMMAND: a missing program is an error if CI is set, and a notice otherwise.
define linter
	@if command -v $(1) >/dev/null; then echo '$(3)'; $(3); else \
		echo "lint: $(1) did not run: install $(2) (.ci/run names the versions)" >&2; [ -z "$(CI)" ]; fi
endef

# vuln: check for known vulnerabilities in reachable code, using https://vuln.go.dev or GOVULNDB
vuln: $(TOOLS)/govulncheck-$(GOVULNCHECK)
	$< $(if $(GOVULNDB),-db $(GOVULNDB)) ./...

# generate: Go and Python code from the protos; needs protoc (Debian: protobuf-compiler)
generate: $(TOOLS)/protoc-gen-go-$(PROTOC_GEN_GO) $(TOOLS)/protoc-gen-go-grpc-$(PROTOC_GEN_GO_GRPC) $(TOOLS)/protoc-gen-go-vtproto-$(VTPROTOBUF)
	protoc -I . \
		--plugin=protoc-gen-go=$(TOOLS)/protoc-gen-go-$(PROTOC_GEN_GO) \
		--plugin=protoc-gen-go-grpc=$(TOOLS)/protoc-gen-go-grpc-$(PROTOC_GEN_GO_GRPC) \
		--go_out=. --go_opt=paths=source_relative \
		--go-grpc_out=. --go-grpc_opt=paths=source_relative \
		$(PROTOS)
	protoc -I . \
		--plugin=protoc-gen-go-vtproto=$(TOOLS)/protoc-gen-go-vtproto-$(VTPROTOBUF) \
		--go-vtproto_out=. --go-vtproto_opt=paths=source_relative,features=marshal+unmarshal+size \
		sdk/proto/adapter.proto
	protoc -I . \
		--plugin=protoc-gen-go-vtproto=$(TOOLS)/protoc-gen-go-vtproto-$(VTPROTOBUF) \
		--go-vtproto_out=. --go-vtproto_opt=paths=source_relative,features=marshal+unmarshal+size+clone \
		internal/journal/journalpb/journal.proto
	protoc -I sdk/proto --python_out=sdk/python/fairlead_sdk --pyi_out=sdk/python/fairlead_sdk adapter.proto

# fuzz: every fuzz target for FUZZTIME (20s)
fuzz:
	@set -e; grep -rE --include='*_test.go' -o '^func Fuzz[A-Za-z0-9_]*' . | while IFS=: read -r file func; do \
		echo "fuzz $$(dirname "$$file") $${func#func }"; \
		$(GO) test -run '^$$' -fuzz "^$${func#func }\$$" -fuzztime $(FUZZTIME) "./$$(dirname "$$file")"; \
	done

# chaos: SEEDS (100000) simulated schedules, CHAOS_ROUNDS (20) owner faults under load,
# KILLS (200) kills under a backlog for each file adapter,
# DEPLOYMENTS (100) successive deployments, and SCENARIOS (500) generated feature combinations
# from each range of seeds in integration/combinations/ranges_test.go
chaos: all servers
	FAIRLEAD_SEEDS=$(SEEDS) $(GO) test -count=1 -timeout 600m -run TestSchedules ./runtime/simulation
	CHAOS_ROUNDS=$(CHAOS_ROUNDS) $(GO) test -count=1 -timeout 120m -p 1 -run 'ThroughTheDeath|NeverVisible' -v ./integration/adapters ./integration/cluster
	CHAOS_ROUNDS=$(CHAOS_ROUNDS) $(GO) test -count=1 -timeout 240m -v ./integration/netns
	FAIRLEAD_KILLS=$(KILLS) $(GO) test -count=1 -timeout 60m -parallel 4 -run EagerConsumer -v ./integration/adapters
	FAIRLEAD_DEPLOYMENTS=$(DEPLOYMENTS) $(GO) test -count=1 -timeout 60m -v ./integration/redeploy
	FAIRLEAD_RANGE=basic FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m ./integration/combinations
	FAIRLEAD_RANGE=network FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=partners FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -parallel 12 -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=calls FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -parallel 6 -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=chains FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -parallel 6 -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=batches FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -parallel 6 -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=applications FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=objects FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=pushes FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=accounts FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=counters FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=crashes FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=versions FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=lookups FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=restores FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=power FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_RANGE=erasures FAIRLEAD_SEEDS=$(SCENARIOS) $(GO) test -count=1 -timeout 240m -run TestSeeds ./integration/combinations
	FAIRLEAD_SEEDS=20 $(GO) test -count=1 -timeout 120m -v ./integration/tables

# soak: traffic between all adapters for SOAK (30m), with faults, checking for resource growth
soak: all servers
	FAIRLEAD_SOAK=$(SOAK) $(GO) test -count=1 -timeout 600m -v ./integration/soak
	FAIRLEAD_LOAD=30m $(GO) test -count=1 -timeout 40m -v -run TestFastProfile ./integration/cluster
	FAIRLEAD_SOAK=$(SOAK) $(GO) test -count=1 -timeout 120m -p 1 -v -run 'TestTheEmbeddedQueue|TestMessagesOfAQueue' ./integration/queues ./integration/adapters
	FAIRLEAD_SOAK=$(SOAK) $(GO) test -count=1 -timeout 30m -v -run TestRabbitMQ ./plugins/queue
	FAIRLEAD_SOAK=$(SOAK) $(GO) test -count=1 -timeout 60m -v -run TestRowsArriveOnceAcrossDatabaseRestarts ./integration/crash

# packages: .deb and .rpm for Linux and archives for SYSTEMS (linux darwin windows), each for
# ARCHES (amd64 arm64), in bin/packages, with their checksums in SHA256SUMS
ARCHES  ?= amd64 arm64
SYSTEMS ?= linux darwin windows
packages: all $(TOOLS)/nfpm-$(NFPM)
	rm -rf bin/packages
	$(foreach os,$(SYSTEMS),$(foreach arch,$(ARCHES),$(MAKE) --no-print-directory bin/packages/$(os)-$(arch) &&)) true
	cd bin/packages && sha256sum fairlead[-_]* >SHA256SUMS

# SHARED copies the files common to all packages; programs builds the binaries for one system.
SHARED = mkdir -p $@/adapters $@/man $@/completion $@/examples $@/schema && \
	cp LICENSE README.md $@/ && cp -R configs/*.yaml configs/recipes $@/examples/ && cp configs/schema/*.json $@/schema/ && \
	bin/fairlead man $@/man && bin/fairlead completion bash >$@/completion/fairlead.bash && \
	bin/fairlead completion zsh >$@/completion/_fairlead && bin/fairlead completion fish >$@/completion/fairlead.fish && \
	bin/fairlead completion powershell >$@/completion/fairlead.ps1
define programs
	GOOS=$(1) GOARCH=$* $(BUILD) -o $@/fairlead$(2) ./cmd/fairlead
	GOOS=$(1) GOARCH=$* $(BUILD) -o $@/adapters/fairlead-queue-server$(2) ./cmd/fairlead-queue-server
	GOOS=$(1) GOARCH=$* $(BUILD) -o $@/adapters/fairlead-demo$(2) ./cmd/fairlead-demo
	$(foreach a,$(ADAPTERS),GOOS=$(1) GOARCH=$* $(BUILD) -o $@/adapters/fairlead-adapter-$(a)$(2) ./plugins/$(a) &&) true
endef

bin/packages/windows-%:
	$(SHARED) && cp packaging/node-windows.yaml $@/node.yaml && cp -R packaging/msmq-relay $@/
	$(call programs,windows,.exe)
	$(GO) run ./packaging/zip bin/packages/fairlead-$(VERSION)-windows-$*.zip $@

bin/packages/darwin-%:
	$(SHARED) && cp packaging/node.yaml $@/
	$(call programs,darwin,)
	tar -C $@ --transform 's,^\.,fairlead-$(VERSION),' -czf bin/packages/fairlead-$(VERSION)-darwin-$*.tar.gz .

bin/packages/linux-%:
	$(SHARED) && cp packaging/node.yaml configs/systemd/fairlead.service $@/
	$(call programs,linux,)
	tar -C $@ --transform 's,^\.,fairlead-$(VERSION),' -czf bin/packages/fairlead-$(VERSION)-linux-$*.tar.gz .
	for kind in deb rpm; do ARCH=$* VERSION=$(VERSION) DIST=$@ $(TOOLS)/nfpm-$(NFPM) package -f packaging/nfpm.yaml -p $$kind -t bin/packages/ || exit 1; done

# packaging/try upgrades from this package, which has the same files under a lower version.
bin/packages/earlier.rpm: packages
	ARCH=$(firstword $(ARCHES)) VERSION=0.0.1 DIST=bin/packages/linux-$(firstword $(ARCHES)) $(TOOLS)/nfpm-$(NFPM) package -f packaging/nfpm.yaml -p rpm -t $@

# image: the container image IMAGE (fairlead), tagged with the version, for this machine's architecture
DOCKER ?= docker
IMAGE  ?= fairlead
image:
	$(DOCKER) build -f packaging/Containerfile -t $(IMAGE):$(SOURCE_VERSION) \
		--label org.opencontainers.image.version=$(SOURCE_VERSION) --label org.opencontainers.image.revision=$(COMMIT) .

# check-tag: fail unless TAG is vX.Y.Z, and X.Y.Z is the version in the source
check-tag:
	@printf '%s\n' "$$TAG" | grep -Eqx 'v[0-9]+\.[0-9]+\.[0-9]+' || \
		{ echo "cannot release tag '$$TAG': a release tag has the form vX.Y.Z" >&2; exit 1; }
	@[ "$$TAG" = "v$(SOURCE_VERSION)" ] || \
		{ echo "cannot release tag $$TAG: internal/contract/product/product.go has version $(SOURCE_VERSION); tag a commit with the same version" >&2; exit 1; }

# publish: push the image, and create the GitHub release of TAG from bin/packages. The release comes
# last, because it is the step that cannot be repeated.
GH ?= gh
publish: check-tag
	cd bin/packages && sha256sum --check --quiet SHA256SUMS
	$(DOCKER) push $(IMAGE):$(SOURCE_VERSION)
	$(GH) release create "$$TAG" --verify-tag --title "Fairlead $(SOURCE_VERSION)" \
		--notes "Read CHANGELOG.md and docs/how-to/upgrade.md before you upgrade. The container image is $(IMAGE):$(SOURCE_VERSION)." \
		bin/packages/SHA256SUMS bin/packages/fairlead[-_]$(SOURCE_VERSION)[-_]*

# clean: remove what was built, tools included
clean:
	rm -rf bin

# Tool file names include the version, so changing a pin triggers a rebuild.
$(TOOLS)/golangci-lint-$(GOLANGCI_LINT):
	$(call tool,github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCI_LINT))

$(GOTESTSUM):
	$(call tool,gotest.tools/gotestsum@$(GOTESTSUM_VERSION))

$(TOOLS)/protoc-gen-go-$(PROTOC_GEN_GO):
	$(call tool,google.golang.org/protobuf/cmd/protoc-gen-go@$(PROTOC_GEN_GO))

$(TOOLS)/protoc-gen-go-grpc-$(PROTOC_GEN_GO_GRPC):
	$(call tool,google.golang.org/grpc/cmd/protoc-gen-go-grpc@$(PROTOC_GEN_GO_GRPC))

$(TOOLS)/protoc-gen-go-vtproto-$(VTPROTOBUF):
	$(call tool,github.com/planetscale/vtprotobuf/cmd/protoc-gen-go-vtproto@$(VTPROTOBUF))

$(TOOLS)/nfpm-$(NFPM):
	$(call tool,github.com/goreleaser/nfpm/v2/cmd/nfpm@$(NFPM))

$(TOOLS)/govulncheck-$(GOVULNCHECK):
	$(call tool,golang.org/x/vuln/cmd/govulncheck@$(GOVULNCHECK))

define tool
	@mkdir -p $(TOOLS)
	GOBIN=$@.new $(TOOLCHAIN) install $(1)
	mv $@.new/* $@
	@rmdir $@.new
endef
