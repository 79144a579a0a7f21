# golangci-lint 2.16.0. Each rule's message explains why it exists.
version: "2"

run:
  timeout: 30m # with a cold cache, it first compiles every package and test

linters:
  default: none
  enable:
    - bodyclose
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - gosec
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unused
  settings:
    depguard:
      rules:
        # What each folder may import from this module; docs/architecture.md has the map. Everything
        # that an adapter may import has a list without the runtime, so no chain of imports reaches it.
        lib:
          files:
            - "${base-path}/internal/lib/**"
            - "${base-path}/*.go"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "internal/lib and the root package know nothing else of Fairlead"
        biztalk:
          files:
            - "${base-path}/internal/biztalk/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/biztalk
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "internal/biztalk only reads artifacts; internal/authoring/bindings converts them"
        contract:
          files:
            - "${base-path}/internal/contract/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "the sdk imports internal/contract, which may use only internal/lib"
        sdk:
          files:
            - "${base-path}/sdk/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
            - github.com/fairlead-io/fairlead/sdk
            - github.com/fairlead-io/fairlead/internal/steps/pipeline
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "an adapter's author gets the sdk and nothing of the runtime"
        steps:
          files:
            - "${base-path}/internal/steps/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
            - github.com/fairlead-io/fairlead/sdk
            - github.com/fairlead-io/fairlead/internal/steps
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "plugins import internal/steps, so it must not reach the runtime"
        queue:
          files:
            - "${base-path}/internal/queue/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
            - github.com/fairlead-io/fairlead/sdk
            - github.com/fairlead-io/fairlead/internal/queue
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "plugins import internal/queue, so it must not reach the runtime"
        plugins:
          files:
            - "${base-path}/plugins/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
            - github.com/fairlead-io/fairlead/sdk
            - github.com/fairlead-io/fairlead/internal/steps
            - github.com/fairlead-io/fairlead/internal/queue
            - github.com/fairlead-io/fairlead/internal/biztalk
            - github.com/fairlead-io/fairlead/plugins
            - github.com/fairlead-io/fairlead/demo/ftpd
            - github.com/fairlead-io/fairlead/demo/imapd
            - github.com/fairlead-io/fairlead/demo/natsd
            - github.com/fairlead-io/fairlead/demo/popd
            - github.com/fairlead-io/fairlead/integration/servers
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "an adapter must not reach the runtime: add what it lacks to the sdk"
        test-tools:
          files:
            - "${base-path}/internal/testkit/**"
            - "!${base-path}/internal/testkit/testcluster/**"
            - "${base-path}/demo/{ftpd,imapd,natsd,popd}/**"
            - "${base-path}/integration/servers/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/demo/ftpd
            - github.com/fairlead-io/fairlead/demo/imapd
            - github.com/fairlead-io/fairlead/demo/natsd
            - github.com/fairlead-io/fairlead/demo/popd
            - github.com/fairlead-io/fairlead/integration/servers
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "adapters' tests import these packages, so they must not reach the runtime"
        journal:
          files:
            - "${base-path}/internal/journal/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
            - github.com/fairlead-io/fairlead/internal/journal
            - github.com/fairlead-io/fairlead/runtime/api/apitypes
            - github.com/fairlead-io/fairlead/runtime/datadir
            - github.com/fairlead-io/fairlead/runtime/ledger
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "the journal only stores what the ledger commits: interpret its rows in the runtime"
        runtime-and-control:
          files:
            - "${base-path}/runtime/**"
            - "${base-path}/internal/control/**"
            - "!$test"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
            - github.com/fairlead-io/fairlead/sdk
            - github.com/fairlead-io/fairlead/internal/steps
            - github.com/fairlead-io/fairlead/internal/queue
            - github.com/fairlead-io/fairlead/internal/biztalk
            - github.com/fairlead-io/fairlead/internal/control
            - github.com/fairlead-io/fairlead/internal/journal
            - github.com/fairlead-io/fairlead/runtime
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "the node knows adapters only as processes, and contains no authoring tools"
        runtime-tests:
          files:
            - "${base-path}/runtime/**"
            - "${base-path}/internal/control/**"
          deny:
            - pkg: github.com/fairlead-io/fairlead/plugins
              desc: "the runtime knows adapters only as processes"
            - pkg: github.com/fairlead-io/fairlead/cmd
              desc: "imports point down: cmd -> runtime -> sdk"
        authoring:
          files:
            - "${base-path}/internal/authoring/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/internal/contract
            - github.com/fairlead-io/fairlead/sdk
            - github.com/fairlead-io/fairlead/internal/steps
            - github.com/fairlead-io/fairlead/internal/queue
            - github.com/fairlead-io/fairlead/internal/biztalk
            - github.com/fairlead-io/fairlead/internal/control
            - github.com/fairlead-io/fairlead/internal/journal
            - github.com/fairlead-io/fairlead/runtime
            - github.com/fairlead-io/fairlead/internal/authoring
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "authoring tools are below cmd, and know adapters only as processes"
        # Who may import a folder.
        authoring-users:
          files:
            - "${base-path}/**"
            - "!$test"
            - "!${base-path}/cmd/fairlead/**"
            - "!${base-path}/internal/authoring/**"
          deny:
            - pkg: github.com/fairlead-io/fairlead/internal/authoring
              desc: "only the CLI and tests import internal/authoring"
        testkit-users:
          files:
            - "${base-path}/**"
            - "!$test"
            - "!${base-path}/internal/testkit/**"
            - "!${base-path}/integration/**"
            - "!${base-path}/plugins/**test/*.go"
          deny:
            - pkg: github.com/fairlead-io/fairlead/internal/testkit
              desc: "only tests import internal/testkit"
            - pkg: github.com/fairlead-io/fairlead/integration
              desc: "only tests import integration/servers"
        testcluster-users:
          files:
            - "${base-path}/**"
            - "!${base-path}/integration/**"
            - "!${base-path}/cmd/**"
            - "!${base-path}/internal/testkit/testcluster/**"
          deny:
            - pkg: github.com/fairlead-io/fairlead/internal/testkit/testcluster
              desc: "a test that starts nodes as processes belongs in integration/"
        servers-without-cluster:
          files:
            - "${base-path}/integration/servers/**"
          deny:
            - pkg: github.com/fairlead-io/fairlead/internal/testkit/testcluster
              desc: "adapters' tests import integration/servers, so it must not reach the runtime"
        suites:
          files:
            - "${base-path}/integration/**"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/integration/servers
          deny:
            - pkg: github.com/fairlead-io/fairlead/integration
              desc: "a suite never imports another: share code through internal/testkit"
        # Inside the runtime.
        raftfix:
          files:
            - "${base-path}/runtime/ledger/internal/raftfix/**"
            - "!$test"
          list-mode: lax
          allow:
            - github.com/fairlead-io/fairlead/internal/lib
            - github.com/fairlead-io/fairlead/internal/testkit
            - github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix
          deny:
            - pkg: github.com/fairlead-io/fairlead/
              desc: "raftfix repairs hashicorp/raft, and knows nothing of the ledger"
        exchange-without-server:
          files: ["**/runtime/exchange/*.go", "**/runtime/exchange/**/*.go"]
          deny:
            - pkg: github.com/fairlead-io/fairlead/runtime/api$
              desc: "delivery does not depend on the HTTP server: import runtime/api/apitypes"
        delivery-without-intake:
          files: ["**/runtime/exchange/internal/delivery/*.go"]
          deny:
            - pkg: github.com/fairlead-io/fairlead/runtime/exchange/internal/intake
              desc: "a delivery reaches its location only through the interfaces in config.go"
        intake-is-pure:
          files: ["**/runtime/exchange/internal/intake/*.go"]
          deny:
            - {pkg: sync, desc: "intake only decides: return an effect"}
            - {pkg: context, desc: "intake only decides: return an effect"}
            - {pkg: github.com/fairlead-io/fairlead/runtime/exchange/internal/commit, desc: "intake only decides: return an effect"}
            - {pkg: github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery, desc: "intake only decides: return an effect"}
            - {pkg: github.com/fairlead-io/fairlead/runtime/exchange/internal/sources, desc: "intake only decides: return an effect"}
    errorlint:
      # Wrapping only one of two errors is often intentional: that one is for errors.Is.
      errorf: false
    forbidigo:
      analyze-types: true
      # The exclusions below say where these apply.
      forbid:
        - pattern: ^(time\.(Now|Since|Until|After|AfterFunc|NewTimer|NewTicker|Tick|Sleep)|context\.With(Timeout|Deadline)(Cause)?|timestamppb\.Now|pause\.(For|Every))$
          msg: "the same input must give the same result on every node and in every replay: take the time as an argument"
        - pattern: ^(rand\..*|uuid\.New.*|maphash\..*)$
          msg: "the same input must give the same result on every node and in every replay: let the caller choose random values"
    gosec:
      excludes:
        - G104 # errcheck covers unchecked errors
        - G115 # sizes and times are far from their types' limits
        - G304 # users supply the file paths that commands open
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: error-naming
        - name: error-strings
        - name: exported
          arguments: [disableStutteringCheck]
        - name: package-comments
        - name: unexported-return
        - name: var-naming
          arguments: [[], [], [{skip-package-name-checks: true}]]
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1005", "-ST1016", "-ST1020", "-ST1021", "-ST1022", "-QF1001", "-QF1008"]
  exclusions:
    generated: lax
    presets:
      # Close on a path that already fails, printing to a terminal, and the like.
      - std-error-handling
    rules:
      # No clock or randomness in the ledger, the intake and placement, including their new files.
      - linters: [forbidigo]
        path-except: ^runtime/(ledger|exchange/internal/intake|placement)/
      # These files run Raft and propose commands. Keep the state machine's code out of them: a file
      # that has both marks each exception with nolint.
      - linters: [forbidigo]
        path: ^runtime/ledger/(internal/raftfix/|(identity|ledger|pace|pause|progress|propose|resign|reviewer|servers|slowdisk|stuck|transfer)\.go$)
      - linters: [errcheck, bodyclose, revive, misspell, gosec, forbidigo]
        path: _test\.go$
      # gosec runs only on packages that handle keys or untrusted input. Add new packages here.
      - linters: [gosec]
        path-except: runtime/(authority|internal/enroll|secrets|signin|transport|doctor|membership)/|internal/lib/cms/|plugins/as2/
      # The sdk marks these names only so that pkg.go.dev folds them away for adapter authors.
      - linters: [staticcheck]
        text: "SA1019: .* is deprecated: For Fairlead's own use\\."
      # Allow doc comments of the form "Name: description".
      - linters: [revive]
        text: should be of the form

formatters:
  enable:
    - gofmt
