# golangci-lint 2.15.0. Each rule's message explains why it exists.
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
        runtime-below-cmd:
          files: ["**/runtime/**/*.go"]
          deny:
            - pkg: github.com/fairlead-io/fairlead/cmd
              desc: "imports point down: cmd -> runtime -> sdk"
            - pkg: github.com/fairlead-io/fairlead/plugins
              desc: "the runtime knows adapters only as processes"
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
        sdk-alone:
          files: ["**/sdk/**/*.go"]
          deny:
            - pkg: github.com/fairlead-io/fairlead/runtime
              desc: "an adapter's author gets the sdk and nothing of the runtime"
            - pkg: github.com/fairlead-io/fairlead/plugins
              desc: "imports point down: plugins -> sdk"
            - pkg: github.com/fairlead-io/fairlead/cmd
              desc: "imports point down: cmd -> runtime -> sdk"
        plugins-on-sdk:
          files: ["**/plugins/**/*.go"]
          deny:
            - pkg: github.com/fairlead-io/fairlead/runtime
              desc: "each plugin could be a repository of its own: what it misses goes into sdk"
            - pkg: github.com/fairlead-io/fairlead/cmd
              desc: "each plugin could be a repository of its own"
    errorlint:
      # Wrapping only one of two errors is often intentional: that one is for errors.Is.
      errorf: false
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|NewTimer|NewTicker|Tick|Sleep)$
          msg: "pure code knows no clock: take the time as an argument"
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
      - linters: [forbidigo]
        path-except: runtime/(placement/|exchange/internal/intake/[a-z]+\.go|ledger/(machine|fates)\.go)
      - linters: [errcheck, bodyclose, revive, misspell, gosec]
        path: _test\.go$
      # gosec runs only on packages that handle keys or untrusted input. Add new packages here.
      - linters: [gosec]
        path-except: runtime/(authority|secrets|signin|transport|doctor|membership)/
      # Allow doc comments of the form "Name: description".
      - linters: [revive]
        text: should be of the form

formatters:
  enable:
    - gofmt
