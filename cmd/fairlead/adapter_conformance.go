package main

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/authoring/adaptercase"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// conformanceTimeout limits the total time of all checks.
const conformanceTimeout = 30 * time.Minute

// outcome is the JSON result of one check.
type outcome struct {
	Side string `json:"side"` // receive or send, or the name of a step
	adaptertest.Outcome
}

func newAdapterTestCommand(c *cli) *cobra.Command {
	var file, only string
	cmd := &cobra.Command{
		Use:   "test BINARY",
		Short: "Run the conformance checks against an adapter binary",
		Long: `Start an adapter the way a node does and check that it follows the adapter contract. For example,
it must not lose or duplicate items when it is killed, its keys must be stable, and it must do
nothing without a lease. The adapter can be written in any language.

The case file describes the remote side. That can be a folder:

  receive:
    endpoint: {directory: "${DIR}/in", stable_for: 0s}
    folder: in
  send:
    endpoint: {directory: "${DIR}/out"}
    folder: out
    deduplicates: true
    probes: true

or a server, with shell commands that add and list items:

  server: exec my-server --port "$PORT" --root "$DIR"
  receive:
    endpoint: {url: "http://127.0.0.1:${PORT}/"}
    put: curl -sf -T "$FILE" "http://127.0.0.1:$PORT/$NAME"
    remaining: ls

Each check gets its own empty directory and port. See docs/writing-an-adapter.md for all keys.`,
		Example: "  fairlead adapter test ./adapters/fairlead-adapter-webdav --case case.yaml",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			adapterCase, err := adaptercase.Load(file)
			if err != nil {
				return &usageError{err}
			}
			ctx, cancel := c.withTimeout(cmd, conformanceTimeout)
			defer cancel()
			binary := handler.Inspect(ctx, args[0], c.warningLog())
			if binary.Err != nil {
				return &usageError{binary.Err}
			}
			if err := adapterCase.ValidateFor(binary); err != nil {
				return &usageError{fmt.Errorf("%s: %w", file, err)}
			}
			receive, send := adapterCase.Checks(binary)
			return c.runChecks(ctx, binary.Name, slices.Concat(selectChecks("receive", receive, only), selectChecks("send", send, only)), only)
		},
	}
	f := cmd.Flags()
	f.StringVar(&file, "case", "case.yaml", "case file that describes the remote side")
	f.StringVar(&only, "only", "", "run only the checks whose name contains this text")
	must(cmd.MarkFlagFilename("case", "yaml", "yml"))
	return cmd
}

// sideCheck is a check of an adapter's receive or send side, or of a step.
type sideCheck struct {
	side string
	adaptertest.Check
}

// selectChecks returns the checks whose printed name contains only.
func selectChecks(side string, checks []adaptertest.Check, only string) (all []sideCheck) {
	for _, check := range checks {
		if strings.Contains(side+": "+check.Name, only) {
			all = append(all, sideCheck{side, check})
		}
	}
	return all
}

// startChecks runs several checks at a time, starting them in order. It fills in outcomes, and
// sends the index of each finished check.
func startChecks(ctx context.Context, all []sideCheck, outcomes []outcome) <-chan int {
	finished := make(chan int, len(all))
	go func() { // every wait in a check has a timeout, so this goroutine exits
		var running errgroup.Group
		running.SetLimit(max(2, runtime.NumCPU()))
		for i, check := range all {
			running.Go(func() error {
				outcomes[i] = outcome{check.side, adaptertest.Outcome{Check: check.Name, Skipped: "interrupted"}}
				if ctx.Err() == nil {
					outcomes[i].Outcome = check.Try(ctx)
				}
				finished <- i
				return nil
			})
		}
		_ = running.Wait() // failures are in outcomes
	}()
	return finished
}

// runChecks prints each result as soon as its check finishes, followed by a summary.
func (c *cli) runChecks(ctx context.Context, plugin string, all []sideCheck, only string) error {
	if len(all) == 0 {
		return &usageError{fmt.Errorf("no check name contains %q", only)}
	}
	if c.output == "table" {
		fmt.Fprintf(c.env.err, "Running %s against %s\n", plural(len(all), "check"), plugin)
	}
	outcomes := make([]outcome, len(all))
	finished := startChecks(ctx, all, outcomes)
	for done := range len(all) {
		c.startProgress(ctx, fmt.Sprintf("Finished %d of %d checks", done, len(all)), nil)
		if i := <-finished; c.output == "table" {
			if err := c.print(nil, func(p *page) { renderOutcome(p, outcomes[i]) }); err != nil {
				return err
			}
		}
	}
	var failed, skipped, partial int
	for _, o := range outcomes {
		if len(o.Problems) > 0 {
			failed++
		} else if o.Skipped != "" {
			skipped++
		} else if len(o.Gaps) > 0 {
			partial++
		}
	}
	if err := c.print(outcomes, func(p *page) {
		p.linef(plain, "%s: %s, %d failed, %d skipped, %d partial", plugin, plural(len(outcomes), "check"), failed, skipped, partial)
		if skipped == len(outcomes) {
			p.linef(warn, "Nothing was tested: every check was skipped")
		}
	}); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return fmt.Errorf("checks interrupted: %w", ctx.Err())
	}
	if failed > 0 {
		return &statusError{exitFailed}
	}
	return nil
}

// renderOutcome prints the result of a check, with details if it failed.
func renderOutcome(p *page, o outcome) {
	switch {
	case len(o.Problems) > 0:
		p.linef(bad, "FAILED  %s: %s", o.Side, o.Check)
		for _, problem := range o.Problems {
			p.linef(plain, "        %s", problem)
		}
		p.linef(plain, "        Why it matters: %s", o.Duty)
		for _, line := range o.Log {
			p.linef(dim, "        | %s", line)
		}
	case o.Skipped != "":
		p.linef(dim, "-       %s: %s (%s)", o.Side, o.Check, o.Skipped)
	case len(o.Gaps) > 0:
		p.linef(warn, "partial %s: %s (not tested: %s)", o.Side, o.Check, strings.Join(o.Gaps, "; "))
	case len(o.Implements) > 0:
		p.linef(good, "ok      %s: implements %s", o.Side, strings.Join(o.Implements, ", "))
	default:
		p.linef(good, "ok      %s: %s", o.Side, o.Check)
	}
}
