package main

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/internal/keytest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startQueueServer starts a server that the adapter finds through the environment, also in a second process.
func startQueueServer(t testing.TB) {
	server, err := natsd.Start(natsd.Config{Dir: t.TempDir()})
	must(t, err)
	t.Cleanup(server.Stop)
	access := filepath.Join(t.TempDir(), "access.json")
	must(t, os.WriteFile(access, fmt.Appendf(nil, `{"address": %q, "replicas": 1}`, server.Addr()), 0o600))
	t.Setenv(protocol.QueueServerEnv, access)
}

// addBatch stores a closed batch with one line.
func addBatch(t testing.TB, _ string, content []byte) {
	settings := map[string]any{"store": "orders", "format": "lines", "max_messages": 1}
	h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: settings})
	defer h.Kill()
	line := adaptertest.Part{Content: hex.AppendEncode(nil, content)}
	must(t, h.Send("out", adaptertest.Message{ID: rand.Text(), Parts: []adaptertest.Part{line}}))
}

func TestKeysSurviveARestart(t *testing.T) {
	keytest.Run(t, adaptertest.SourceCase{
		Adapter: adapter(),
		New: func(t testing.TB) adaptertest.SourceFixture {
			startQueueServer(t)
			return adaptertest.SourceFixture{Properties: map[string]any{"store": "orders"}, Put: addBatch}
		},
		Content: func(t testing.TB, parts []adaptertest.Part) []byte {
			content, err := hex.DecodeString(strings.TrimSpace(string(parts[0].Content)))
			must(t, err)
			return content
		},
	})
}
