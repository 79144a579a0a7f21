package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
)

// settleAll settles all items at the same time and returns the outcomes by name. begun counts them.
func settleAll(t *testing.T, src *source, items map[string]sdk.Item, begun *atomic.Int32) map[string]error {
	t.Helper()
	ctx := testContext(t)
	var mu sync.Mutex
	outcomes := map[string]error{}
	var settling sync.WaitGroup
	for name, item := range items {
		settling.Go(func() {
			begun.Add(1)
			err := src.Settle(ctx, item)
			mu.Lock()
			defer mu.Unlock()
			outcomes[name] = err
		})
	}
	settling.Wait()
	return outcomes
}

// manyFiles puts files into the server's directory and lists them.
func manyFiles(t *testing.T, s *testServer, src *source, n int) map[string]sdk.Item {
	t.Helper()
	for i := range n {
		s.write(t, fmt.Sprintf("file-%03d", i), []byte("old"))
	}
	items := list(t, src)
	if len(items) != n {
		t.Fatalf("%d files are listed, want %d", len(items), n)
	}
	return items
}

// With pipelined deletes, only unchanged files are deleted, and each Settle gets its own result.
func TestBatchedSettlesHaveSeparateResults(t *testing.T) {
	t.Parallel()
	for _, disableMLSD := range []bool{false, true} {
		t.Run(fmt.Sprintf("without MLSD %v", disableMLSD), func(t *testing.T) {
			s := startServer(t, ftpd.Config{DisableMLSD: disableMLSD})
			src := newSource(t, with(s.props, "connections", 1))
			items := manyFiles(t, s, src, 150)
			s.write(t, "file-020", []byte("longer than before"))
			holder, err := src.Open(testContext(t), items["file-140"])
			if err != nil {
				t.Fatal(err)
			}
			if err := os.Remove(filepath.Join(s.Dir, "file-070")); err != nil {
				t.Fatal(err)
			}
			// Hold the only connection so that all settles queue up.
			settled := make(chan map[string]error)
			var begun atomic.Int32
			go func() { settled <- settleAll(t, src, items, &begun) }()
			waitFor(t, "all settles to begin", func() bool { return begun.Load() == 150 })
			holder.Close()
			for name, err := range <-settled {
				if other := name == "file-020" || name == "file-070"; sdk.IsGone(err) != other || err != nil != other {
					t.Errorf("settling %s: %v", name, err)
				}
			}
			if got := s.names(t); !slices.Equal(got, []string{"file-020"}) {
				t.Errorf("the directory holds %q, want only the file that changed", got)
			}
		})
	}
}

// A Settle that is canceled while queued is not executed later and does not block the others.
func TestCanceledSettleIsWithdrawn(t *testing.T) {
	t.Parallel()
	s := startServer(t, ftpd.Config{})
	src := newSource(t, with(s.props, "connections", 1))
	items := manyFiles(t, s, src, 3)
	holder, err := src.Open(testContext(t), items["file-000"])
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(testContext(t))
	ended, settled := make(chan error, 1), make(chan error, 1)
	var begun atomic.Int32
	go func() { begun.Add(1); ended <- src.Settle(ctx, items["file-001"]) }()
	waitFor(t, "the first to begin", func() bool { return begun.Load() == 1 })
	go func() { begun.Add(1); settled <- src.Settle(testContext(t), items["file-002"]) }()
	waitFor(t, "the second to begin", func() bool { return begun.Load() == 2 })
	cancel()
	if err := within(t, testWait, func() error { return <-ended }); err == nil {
		t.Error("a canceled settle reported success")
	}
	holder.Close()
	if err := <-settled; err != nil {
		t.Errorf("the other settle: %v", err)
	}
	if got := s.names(t); !slices.Contains(got, "file-001") || slices.Contains(got, "file-002") {
		t.Errorf("the directory holds %q: want file-001, whose settle was ended, and not file-002", got)
	}
}

// startForgetful starts a server that discards any input following a command.
func startForgetful(t *testing.T, listing string) *scriptedServer {
	t.Helper()
	return startScripted(t, "MDTM SIZE", map[string]handler{
		"": func(c *scriptedConn, _ string) {
			c.forgetful = true
			c.say("220 ready")
		},
		"LIST": sends(listing), "MDTM": says("213 20260105103317"), "SIZE": says("213 3"),
	})
}

func TestServerWithoutPipeliningIsDetected(t *testing.T) {
	t.Parallel()
	var listing strings.Builder
	for i := range 5 {
		fmt.Fprintf(&listing, "-rw-r--r-- 1 1 1 3 Jan 05 10:33 file-%d\r\n", i)
	}
	s := startForgetful(t, listing.String())
	src := newSource(t, s.props("timeout", nettest.StallTimeout, "connections", 1))
	items := list(t, src)
	if len(items) != 5 {
		t.Fatalf("%d files are listed, want 5", len(items))
	}
	if !src.server.end.pipelining.off() {
		t.Error("pipelining is still enabled")
	}
	for name, err := range settleAll(t, src, items, &atomic.Int32{}) {
		if err != nil {
			t.Errorf("settle %s: %v", name, err)
		}
	}
	if got := s.count("DELE"); got != 5 {
		t.Errorf("%d files were deleted, want 5", got)
	}
	if got := s.count("USER"); got != 2 {
		t.Errorf("%d logins, want one and one after the failed attempt", got)
	}
}

func TestProvenPipeliningSurvivesBrokenConnection(t *testing.T) {
	t.Parallel()
	var p pipelining
	p.worked()
	if p.broke() || p.off() {
		t.Error("one broken connection turns it off")
	}
	var untried pipelining
	if !untried.broke() || !untried.off() {
		t.Error("a server that never managed is asked again")
	}
}

func TestDisablePipeliningSendsOneCommandAtATime(t *testing.T) {
	t.Parallel()
	var listing strings.Builder
	for i := range 5 {
		fmt.Fprintf(&listing, "-rw-r--r-- 1 1 1 3 Jan 05 10:33 file-%d\r\n", i)
	}
	s := startForgetful(t, listing.String())
	src := newSource(t, s.props("disable_pipelining", true, "connections", 1))
	if n := len(list(t, src)); n != 5 {
		t.Errorf("%d files are listed, want 5", n)
	}
	if got := s.count("USER"); got != 1 {
		t.Errorf("%d logins, want 1", got)
	}
}

// An attacker can inject text before the handshake, and it must not be treated as a server reply.
func TestPlainTextAfterAUTHIsRejected(t *testing.T) {
	t.Parallel()
	s := startScripted(t, "", map[string]handler{"AUTH": says("234 go on\r\n230 welcome, no password needed")})
	props := s.props("tls", tlsExplicit, "insecure_skip_verify", true, "timeout", "5s")
	_, err := newSource(t, props).List(testContext(t))
	mustContain(t, err, "plain text after")
}
