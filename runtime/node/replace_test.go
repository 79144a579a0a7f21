package node

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/openapitest"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// replaceLetter replaces a suspended message of the desk adapter, and checks the links and the event.
func replaceLetter(t *testing.T, c *openapitest.Client, nodes []*Node, id string) {
	t.Helper()
	large := bytes.Repeat([]byte("payment\n"), 50_000)
	for _, n := range nodes { // one of them forwards the content to the owner
		client := clientOf(t, n)
		until(t, "a dry run has the content's checksum", func() bool {
			reply, err := client.ReplaceMessage(t.Context(), id, apitypes.ReplaceRequest{Content: large, DryRun: true})
			return err == nil && reply.SHA256 == fmt.Sprintf("%x", sha256.Sum256(large))
		})
	}
	request := "POST /v1/messages/" + id + "/replace"
	const body = `{"content": "Z29vZA=="}`
	c.Must(request, body)
	if e := c.Send(request, body); e.Status != http.StatusConflict {
		t.Errorf("replacing the message again: got %d %s, want 409", e.Status, e.Body)
	}
	client := clientOf(t, nodes[0])
	until(t, "the messages are linked, and the replacement has failed too", func() bool {
		original, err := client.Message(t.Context(), id)
		if err != nil || original.ReplacedBy == "" {
			return false
		}
		m, err := client.Message(t.Context(), original.ReplacedBy)
		return err == nil && m.Replaces == id && m.Name == original.Name && m.State == api.MessageSuspended
	})
	events, err := client.Events(t.Context(), 0)
	recorded := slices.ContainsFunc(events, func(e api.Event) bool {
		hasSum := func(content string) bool {
			return strings.Contains(e.Text, fmt.Sprintf("%x", sha256.Sum256([]byte(content))))
		}
		return e.Kind == "message-replaced" && e.By != "" && hasSum("text") && hasSum("good")
	})
	if !recorded {
		t.Errorf("got the events %+v (%v), want one with the caller and both checksums", events, err)
	}
}
