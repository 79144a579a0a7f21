# Build, test and check Fairlead. `make` alone builds everything into bin/.

GO       ?= go
# A semantic version: the newest tag v1.2.3, else a development version.
VERSION  ?= $(or $(patsubst v%,%,$(shell git describe --tags --match 'v*' --dirty 2>/dev/null)),0.1.0-dev)
COMMIT   ?= $(shell git rev-parse --short=12 HEAD 2>/dev/null)
ADAPTERS := $(notdir $(patsubst %/main.go,%,$(wildcard plugins/*/main.go)))
TOOLS    := $(CURDIR)/bin/tools
PROTOS   := sdk/proto/adapter.proto runtime/ledger/ledgerpb/ledger.proto runtime/transport/peerpb/peer.proto
FUZZTIME ?= 20s
CHAOS_ROUNDS ?= 20
DEPLOYMENTS ?= 100
SEEDS    ?= 100000
SOAK     ?= 30m

GOLANGCI_LINT      := v2.15.0
PROTOC_GEN_GO      := v1.36.12
PROTOC_GEN_GO_GRPC := v1.6.2
NFPM               := v2.48.0
GOVULNCHECK        := v1.11.0

# Static binaries without the build machine's paths, nor the pages by which gRPC shows its
# calls (a third of each adapter). The version comes from here and not from go's own stamp,
# which fails in a checkout that another user owns.
BUILD := CGO_ENABLED=0 $(GO) build -tags grpcnotrace -trimpath -buildvcs=false -ldflags '-s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)'

.DEFAULT_GOAL := all
.PHONY: all packages demo test test-short bench lint vuln generate fuzz chaos soak clean servers bin/fairlead

# all: bin/fairlead, and in bin/adapters one fairlead-adapter-NAME per folder in plugins/, the queue
# server and the demo
all: bin/fairlead bin/adapters/fairlead-queue-server bin/adapters/fairlead-demo $(ADAPTERS:%=bin/adapters/fairlead-adapter-%)

# Go knows itself what is up to date, so these always run.
bin/fairlead:
	$(BUILD) -o $@ ./cmd/fairlead

bin/adapters/fairlead-queue-server: FORCE
	$(BUILD) -o $@ ./cmd/fairlead-queue-server

bin/adapters/fairlead-adapter-%: FORCE
	$(BUILD) -o $@ ./plugins/$*

bin/adapters/fairlead-demo: FORCE
	$(BUILD) -o $@ ./cmd/fairlead-demo

.PHONY: FORCE
FORCE:

# demo: three nodes, real protocols, a killed owner, and a computed verdict
demo: all
	bin/fairlead demo

# test: every test, and those of the boundary to adapters with its earlier protocol, too; the
# integration tests run the binaries that `all` builds, and one package after the other: one of
# them keeps every core busy on purpose
test: all servers
	$(GO) test -timeout 30m $$($(GO) list ./... | grep -v /integration)
	FAIRLEAD_ADAPTER_PROTOCOL=1 $(GO) test -timeout 30m ./runtime/handler ./runtime/host ./sdk/...
	$(GO) test -timeout 30m -p 1 ./integration/...

# test-short: what needs no other program and no root
test-short:
	$(GO) test -short -timeout 10m ./...

# servers: unpack the real servers that tests use, from Debian's packages, where that is possible
servers:
	@if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
		integration/servers/install vsftpd proftpd pureftpd pyftpd dovecot exim nats rabbitmq rabbitmq4 sshd samba languages prometheus; \
	else \
		echo "servers: not root, or no apt-get: tests against real servers are skipped if those are missing"; \
	fi

# bench: every benchmark, with allocations
bench: all
	$(GO) test -run '^$$' -bench . -benchmem -timeout 90m ./...

# lint: golangci-lint with .golangci.yml; the first run compiles it, which takes minutes
lint: $(TOOLS)/golangci-lint-$(GOLANGCI_LINT)
	$< run ./...

# vuln: known vulnerabilities in what the programs call; asks https://vuln.go.dev, or GOVULNDB
vuln: $(TOOLS)/govulncheck-$(GOVULNCHECK)
	$< $(if $(GOVULNDB),-db $(GOVULNDB)) ./...

# generate: Go and Python code from the protos; needs protoc (Debian: protobuf-compiler)
generate: $(TOOLS)/protoc-gen-go-$(PROTOC_GEN_GO) $(TOOLS)/protoc-gen-go-grpc-$(PROTOC_GEN_GO_GRPC)
	protoc -I . \
		--plugin=protoc-gen-go=$(TOOLS)/protoc-gen-go-$(PROTOC_GEN_GO) \
		--plugin=protoc-gen-go-grpc=$(TOOLS)/protoc-gen-go-grpc-$(PROTOC_GEN_GO_GRPC) \
		--go_out=. --go_opt=paths=source_relative \
		--go-grpc_out=. --go-grpc_opt=paths=source_relative \
		$(PROTOS)
	protoc -I sdk/proto --python_out=sdk/python/fairlead_sdk --pyi_out=sdk/python/fairlead_sdk adapter.proto

# fuzz: every fuzz target for FUZZTIME (20s)
fuzz:
	@set -e; grep -rE --include='*_test.go' -o '^func Fuzz[A-Za-z0-9_]*' . | while IFS=: read -r file func; do \
		echo "fuzz $$(dirname "$$file") $${func#func }"; \
		$(GO) test -run '^$$' -fuzz "^$${func#func }\$$" -fuzztime $(FUZZTIME) "./$$(dirname "$$file")"; \
	done

# chaos: SEEDS (100000) simulated schedules, owners hurt under load, CHAOS_ROUNDS (20) times,
# and DEPLOYMENTS (100) one after the other
chaos: all servers
	FAIRLEAD_SEEDS=$(SEEDS) $(GO) test -count=1 -timeout 600m -run TestSchedules ./runtime/simulation
	CHAOS_ROUNDS=$(CHAOS_ROUNDS) $(GO) test -count=1 -timeout 120m -run 'ThroughTheDeath|NeverVisible' -v ./integration
	CHAOS_ROUNDS=$(CHAOS_ROUNDS) $(GO) test -count=1 -timeout 240m -v ./integration/netns
	FAIRLEAD_DEPLOYMENTS=$(DEPLOYMENTS) $(GO) test -count=1 -timeout 60m -v ./integration/redeploy

# soak: traffic between all adapters for SOAK (30m), with faults, judged by growth
soak: all servers
	FAIRLEAD_SOAK=$(SOAK) $(GO) test -count=1 -timeout 600m -v ./integration/soak
	FAIRLEAD_SOAK=$(SOAK) $(GO) test -count=1 -timeout 120m -v -run 'TestTheEmbeddedQueue|TestMessagesOfAQueue' ./integration
	FAIRLEAD_SOAK=$(SOAK) $(GO) test -count=1 -timeout 30m -v -run TestRabbitMQ ./plugins/queue

# packages: .deb and .rpm for Linux and archives for SYSTEMS (linux darwin windows), each for
# ARCHES (amd64 arm64), in bin/packages
ARCHES  ?= amd64 arm64
SYSTEMS ?= linux darwin windows
packages: all $(TOOLS)/nfpm-$(NFPM)
	rm -rf bin/packages
	$(foreach os,$(SYSTEMS),$(foreach arch,$(ARCHES),$(MAKE) --no-print-directory bin/packages/$(os)-$(arch) &&)) true

# What is the same in every package, and the programs of one system.
SHARED = mkdir -p $@/adapters $@/man $@/completion $@/examples $@/schema && \
	cp LICENSE README.md $@/ && cp configs/*.yaml $@/examples/ && cp configs/schema/*.json $@/schema/ && \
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
	$(SHARED) && cp packaging/node-windows.yaml $@/node.yaml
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

# clean: remove what was built, tools included
clean:
	rm -rf bin

# Tools carry their version in their name, so a new pin is a new file.
$(TOOLS)/golangci-lint-$(GOLANGCI_LINT):
	$(call tool,github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCI_LINT))

$(TOOLS)/protoc-gen-go-$(PROTOC_GEN_GO):
	$(call tool,google.golang.org/protobuf/cmd/protoc-gen-go@$(PROTOC_GEN_GO))

$(TOOLS)/protoc-gen-go-grpc-$(PROTOC_GEN_GO_GRPC):
	$(call tool,google.golang.org/grpc/cmd/protoc-gen-go-grpc@$(PROTOC_GEN_GO_GRPC))

$(TOOLS)/nfpm-$(NFPM):
	$(call tool,github.com/goreleaser/nfpm/v2/cmd/nfpm@$(NFPM))

$(TOOLS)/govulncheck-$(GOVULNCHECK):
	$(call tool,golang.org/x/vuln/cmd/govulncheck@$(GOVULNCHECK))

define tool
	@mkdir -p $(TOOLS)
	CGO_ENABLED=0 GOBIN=$(TOOLS)/new $(GO) install $(1)
	mv $(TOOLS)/new/* $@
	@rmdir $(TOOLS)/new
endef
