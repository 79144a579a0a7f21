package main

import (
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestNodeAndHostCommandsReachNode(t *testing.T) {
	node := healthyNode()
	address := serve(t, node)
	var want []string
	for _, order := range api.NodeCommands {
		want = append(want, "node node-a "+order)
		fairlead(t, "node", order, "node-a", "--address", address)
	}
	for _, order := range api.HostCommands {
		want = append(want, "host intake "+order)
		fairlead(t, "host", order, "intake", "--address", address)
	}
	if got := node.received(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDrainTimeoutListsRemainingGroups(t *testing.T) {
	node := healthyNode()
	node.drained = make(chan struct{})
	node.status.Nodes[0].Owns = []string{"edi", "mail"}
	r := fairlead(t, "node", "drain", "node-a", "--timeout", "200ms", "--address", serve(t, node))
	if r.code != exitFailed || !strings.Contains(r.err, "node-a still owns 2 groups: edi, mail") || r.out != "" {
		t.Errorf("exit status %d, stdout %q, stderr %q", r.code, r.out, r.err)
	}
}

func TestDrainShowsProgressOnlyOnTerminal(t *testing.T) {
	for _, terminal := range []bool{true, false} {
		node := healthyNode()
		node.status.Nodes[0].Owns = []string{"edi", "mail\x1b[2J"}
		node.status.Hosts[0].Standby = "node-b"
		drained := make(chan struct{})
		node.drained = drained
		shown, out := &lines{}, &lines{}
		ended := make(chan error, 1)
		args := []string{"node", "drain", "node-a", "--address", serve(t, node)}
		env := environment{in: strings.NewReader(""), out: out, err: shown, terminal: terminal, getenv: func(string) string { return "" }}
		if terminal {
			env.progressAfter = time.Nanosecond
		}
		go func() { ended <- run(t.Context(), args, env) }()
		if terminal {
			shown.awaitText(t, "s): 2 groups left: edi, mail\uFFFD[2J")
		}
		close(drained)
		if err := await.Receive(t, "the command to exit", ended); err != nil {
			t.Errorf("terminal %v: %v", terminal, err)
		}
		progress := strings.Join(shown.all(), "")
		if terminal && (!strings.Contains(progress, "Draining node-a (") || !strings.HasSuffix(progress, eraseLine)) {
			t.Errorf("got %q, want a progress line that is erased at the end", progress)
		}
		if !terminal && progress != "" {
			t.Errorf("progress without a terminal: %q", progress)
		}
		if got := out.all()[0]; got != "node node-a is draining; moved 2 groups: edi, mail" {
			t.Errorf("terminal %v: got %q", terminal, got)
		}
	}
}

func TestDrainWarnsFirstIfAHostCannotMove(t *testing.T) {
	shown := &lines{}
	env := environment{in: strings.NewReader(""), out: &lines{}, err: shown, getenv: func(string) string { return "" }}
	if err := run(t.Context(), []string{"node", "drain", "node-a", "--address", serve(t, healthyNode())}, env); err != nil {
		t.Fatal(err)
	}
	shown.awaitText(t, "the drain cannot finish until another node can own intake")
}

func TestInterruptedDrainReportsThatItContinues(t *testing.T) {
	node := healthyNode()
	node.drained = make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	args := []string{"node", "drain", "node-a", "--address", serve(t, node)}
	go func() {
		ended <- run(ctx, args, environment{in: strings.NewReader(""), out: io.Discard, err: io.Discard, getenv: func(string) string { return "" }})
	}()
	await.Until(t, "the request arrives", func() bool {
		select {
		case err := <-ended:
			t.Fatalf("exited before sending the request: %v", err)
		default:
		}
		return len(node.received()) > 0
	})
	cancel()
	if err := await.Receive(t, "the command to exit", ended); err == nil || !strings.Contains(err.Error(), "the drain of node-a continues") {
		t.Errorf("got %v", err)
	}
}

func TestNoQuorumErrorNamesMissingNodes(t *testing.T) {
	node := isolatedNode()
	address := serve(t, &refusingNode{fakeNode: node, refusal: api.Unavailable("command not committed: no leader")})
	for _, args := range [][]string{{"host", "stop", "intake"}, {"node", "pause", "node-a"}, {"node", "drain", "node-a"}} {
		r := fairlead(t, append(args, "--address", address)...)
		if r.code != exitUnreachable || !strings.Contains(r.err, "command not committed: no leader: 1 of 3 voters is reachable") {
			t.Errorf("%v: exit status %d, stderr %q", args, r.code, r.err)
		}
	}
}

// refusingNode rejects node and host commands, but reports its status.
type refusingNode struct {
	*fakeNode
	refusal error
}

func (o *refusingNode) SetNode(context.Context, string, string) (*api.NodeReply, error) {
	return nil, o.refusal
}

func (o *refusingNode) SetHost(context.Context, string, string) (*api.HostStatus, error) {
	return nil, o.refusal
}

func TestEventsSince(t *testing.T) {
	node := &fakeNode{events: []api.Event{
		{Index: 1, At: time.Now().Add(-3 * time.Hour), Kind: "deployed", Text: "long ago"},
		{Index: 2, At: time.Now().Add(-time.Hour), Kind: "deployed", Text: "recent"},
	}}
	r := fairlead(t, "events", "--since", "2h", "--address", serve(t, node))
	if strings.Contains(r.out, "long ago") || !strings.Contains(r.out, "recent") {
		t.Errorf("got %q, want the later event only", r.out)
	}
}

func TestEventsDescribeInternalSecrets(t *testing.T) {
	for text, want := range map[string]string{
		"bank, by an operator":         "bank, by an operator",
		".credentials, by an operator": "internal node certificates or keys, by an operator",
	} {
		if got := eventText(api.Event{Kind: "secret-set", Text: text}); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

// A stream may break between two events of the same ledger entry.
func TestEventStreamResumesWithoutLossOrDuplicates(t *testing.T) {
	all := []api.Event{{Index: 40, Text: "a"}, {Index: 40, Text: "b"}, {Index: 40, Text: "c"}, {Index: 41, Text: "d"}, {Index: 43, Text: "e"}, {Index: 43, Text: "f"}}
	// Break the stream once or twice, at every possible position.
	for first := range len(all) + 1 {
		for second := range len(all) + 1 {
			p := newEventCursor(12)
			var got string
			read := func(limit int) {
				after := p.resume()
				for _, e := range all {
					if e.Index <= after {
						continue
					}
					if limit--; limit < 0 {
						return
					}
					if p.isNew(e) {
						got += e.Text
					}
				}
			}
			read(first)
			read(second)
			read(len(all))
			if got != "abcdef" {
				t.Errorf("broken after %d and %d events: got %q", first, second, got)
			}
		}
	}
}

func TestFollowedEventsAreFiltered(t *testing.T) {
	node := healthyNode()
	out := &lines{}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	args := []string{"events", "--follow", "--group", "edi", "--address", serve(t, node)}
	go func() {
		ended <- run(ctx, args, environment{in: strings.NewReader(""), out: out, err: io.Discard, getenv: func(string) string { return "" }})
	}()
	node.live <- api.Event{Index: 41, Kind: "group-owned", Group: "mail"}
	node.live <- api.Event{Index: 42, Kind: "group-reset", Group: "edi"}
	out.await(t, 2)
	cancel()
	if err := await.Receive(t, "the command to exit", ended); err != nil && !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	if got := strings.Join(out.all(), "\n"); strings.Contains(got, "mail") || !strings.Contains(got, "group-reset") {
		t.Errorf("got %q, want events of edi only", got)
	}
}

func TestCompletionOffersNames(t *testing.T) {
	address := serve(t, healthyNode())
	for _, tt := range []struct{ args, want []string }{
		{[]string{"node", "drain", ""}, []string{"node-a", "node-b", "node-c"}},
		{[]string{"node", "drain", "node-a", ""}, nil},
		{[]string{"host", "stop", ""}, []string{"intake", "outbound"}},
		{[]string{"host", "show", ""}, []string{"intake", "outbound"}},
		{[]string{"host", "move", "intake", ""}, []string{"node-a", "node-b", "node-c"}},
		{[]string{"events", "--group", ""}, []string{"edi"}},
		{[]string{"events", "--node", ""}, []string{"node-a", "node-b", "node-c"}},
	} {
		env := environment{getenv: func(name string) string {
			if name == addressEnv {
				return address
			}
			return ""
		}}
		r := fairleadIn(t, env, append([]string{"__complete"}, tt.args...)...)
		offered := strings.Split(r.out, "\n:")[0]
		if got := strings.Fields(strings.TrimPrefix(offered, ":4")); !slices.Equal(got, tt.want) && len(got)+len(tt.want) > 0 {
			t.Errorf("%q: offered %q, want %q", tt.args, got, tt.want)
		}
	}
	// An unreachable node yields no completions and no error.
	r := fairlead(t, "__complete", "node", "drain", "", "--address", "unix:/nonexistent/s")
	if r.code != exitOK {
		t.Errorf("no node: exit status %d: %s", r.code, r.err)
	}
}

func TestEveryCommandHasSummaryAndExample(t *testing.T) {
	placeholder := regexp.MustCompile(` [A-Z]{3,}`)
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		if !cmd.IsAvailableCommand() || cmd.Name() == "completion" {
			return
		}
		if cmd.Short == "" || !strings.HasPrefix(strings.TrimSpace(cmd.Example), cmd.CommandPath()) && !cmd.HasSubCommands() || placeholder.MatchString(cmd.Example) {
			t.Errorf("%s: got summary %q and example %q, want both, with a concrete example", cmd.CommandPath(), cmd.Short, cmd.Example)
		}
		for _, sub := range cmd.Commands() {
			check(sub)
		}
	}
	root := newRootCommand(&cli{})
	revealTools(root)
	check(root)
}
