package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

func TestJournalAndLogNameEachActorOnce(t *testing.T) {
	t.Parallel()
	logFile, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { logFile.Close() })
	a := startPrepared(t, func(n *Node) { n.log = slog.New(slog.NewTextHandler(logFile, nil)) }, longLease)[0]
	until(t, "the ledger is upgraded", a.peers.Upgraded)
	c, err := api.Dial("unix:" + a.cfg.File.Listen.Socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	until(t, "the secret is set", func() bool { return c.SetSecret(ctx, "bank", "canary") == nil })
	export, err := c.MessageExport(ctx, api.MessageFilter{Search: "canary", Port: "out"})
	if err != nil {
		t.Fatal(err)
	}
	export.Close()
	if _, err := c.MessageExport(ctx, api.MessageFilter{State: "invalid"}); err == nil {
		t.Fatal("an invalid export has succeeded")
	}
	// These evict the secret's event from the ledger.
	const notes = 1001
	for i := range notes {
		if err := a.peers.Note(ctx, ledger.NoteTested, fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
	}

	export, err = c.EventExport(ctx, apitypes.EventFilter{})
	if err != nil {
		t.Fatal(err)
	}
	defer export.Close()
	journal, err := io.ReadAll(export)
	if err != nil || !export.Coverage.Complete {
		t.Fatalf("got %v and the coverage %+v", err, export.Coverage)
	}
	if got := strings.Count(string(journal), ledger.NoteTested); got != notes {
		t.Errorf("the export has %d of %d events", got, notes)
	}
	var log []byte
	until(t, "the log has the secret's event", func() bool {
		log, _ = os.ReadFile(logFile.Name())
		return strings.Contains(string(log), "kind=secret-set")
	})
	for name, text := range map[string]string{"journal": string(journal), "log": string(log)} {
		for _, event := range []string{"bank, by an operator", "/v1/messages/export, port out, with a search"} {
			if strings.Count(text, event) != 1 || !strings.Contains(lineWith(text, event), " on node-a") {
				t.Errorf("the %s has %q %d times, want it once with its actor: %s", name, event, strings.Count(text, event), lineWith(text, event))
			}
		}
		if strings.Contains(text, "canary") || strings.Contains(text, "state invalid") {
			t.Errorf("the %s has a secret, a search value or a failed export", name)
		}
	}
}

func lineWith(text, part string) string {
	for line := range strings.Lines(text) {
		if strings.Contains(line, part) {
			return line
		}
	}
	return ""
}
