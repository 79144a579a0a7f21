package cluster

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const historyDeployment = `
hosts: {intake: {clustered: true}}
receive_locations:
  kept: {host: intake, adapter: file, endpoint: {directory: DIR/kept, stable_for: 0s}, schedule: {every: 100ms}, to: [erp], track: content}
  plain: {host: intake, adapter: file, endpoint: {directory: DIR/plain, stable_for: 0s}, schedule: {every: 100ms}, to: [erp]}
send_ports:
  erp: {host: intake, adapter: file, endpoint: {directory: DIR/erp, name: "{{file.name}}", if_exists: fail}, retry: {attempts: 0}}
  archive: {host: intake, adapter: file, endpoint: {directory: DIR/archive, name: "{{file.name}}", if_exists: replace}}
`

// Delivered messages are resent, and are still found after their node is lost with its disk.
func TestResendAndHistoryAfterLosingANode(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c, dir := testcluster.Start(t, 3, testcluster.Adapters(t, "file"), testcluster.Failover), t.TempDir()
	for _, folder := range []string{"kept", "plain", "erp", "archive"} {
		if err := os.Mkdir(filepath.Join(dir, folder), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	content := bytes.Repeat([]byte("Größe 1234567890\x00\n"), 1<<15) // large enough to be spooled
	for _, name := range []string{"kept/Invoice-4711.edi", "plain/=1+1.csv"} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	c.MustDeploy(t, strings.ReplaceAll(historyDeployment, "DIR", dir), "intake")
	other := client(t, c.Nodes[0])

	find := func(text, state string) (m api.Message) {
		t.Helper()
		await.Success(t, time.Minute, func() error {
			list, err := other.Messages(ctx, api.MessageFilter{Text: text, State: state})
			if err != nil || len(list.Messages) != 1 || state == api.MessageSettled && list.Messages[0].Settled == nil {
				return fmt.Errorf("want one %s message with %q, got %+v, %v", state, text, list, err)
			}
			m = list.Messages[0]
			return nil
		})
		return m
	}
	resend := func(id, port, refusal string) (copied string) {
		t.Helper()
		await.Success(t, time.Minute, func() error { // a node refuses while its ledger lags or the location restarts
			reply, err := other.ResendMessage(ctx, id, api.ResendRequest{Port: port})
			if err != nil && (refusal == "" || !strings.Contains(err.Error(), refusal)) {
				return fmt.Errorf("resend to %q: got %v, want the refusal %q", port, err, refusal)
			}
			if err == nil && refusal != "" {
				t.Fatalf("resend to %q succeeded, want the refusal %q", port, refusal)
			}
			copied = reply.ID
			return nil
		})
		return copied
	}
	invoice, plain := find("invoice-47", api.MessageSettled), find("1+1", api.MessageSettled)
	// From here on, ask the node that has neither the history nor its replica.
	at := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.Name == invoice.Node })
	lost, holder := c.Nodes[at], c.Nodes[(at+1)%3]
	other = client(t, c.Nodes[(at+2)%3])
	resend(plain.ID, "", "track: content")
	resend(invoice.ID, "nowhere", "no send port")
	archived := find(resend(invoice.ID, "archive", ""), api.MessageSettled)
	if !slices.Equal(archived.Delivered, []string{"archive"}) || len(archived.Notices) > 0 {
		t.Errorf("the copy for the archive: %+v", archived)
	}

	// The port still has the first file, so the second copy is suspended like any other message.
	again := find(resend(invoice.ID, "", ""), api.MessageSuspended)
	resend(again.ID, "", "resume it instead")
	if err := os.Remove(filepath.Join(dir, "erp", invoice.Name)); err != nil {
		t.Fatal(err)
	}
	if _, err := other.ResumeMessages(ctx, api.MessageCommand{IDs: []string{again.ID}}); err != nil {
		t.Fatal(err)
	}
	find(again.ID, api.MessageSettled)
	for _, port := range []string{"erp", "archive"} {
		if got, err := os.ReadFile(filepath.Join(dir, port, invoice.Name)); err != nil || !bytes.Equal(got, content) {
			t.Errorf("port %s has %d bytes, want %d: %v", port, len(got), len(content), err)
		}
	}
	events, err := other.Events(ctx, 0)
	if err != nil || !slices.ContainsFunc(events, func(e api.Event) bool { return e.Kind == "message-resent" && strings.Contains(e.Text, archived.ID) }) {
		t.Errorf("no event about the resend in %+v: %v", events, err)
	}

	checkResendPreview(ctx, t, other, invoice.ID)

	before, err := other.Message(ctx, again.ID)
	if err != nil || before.Context["fairlead.resend_of"] != invoice.ID {
		t.Fatalf("the copy does not refer to the original: %+v, %v", before, err)
	}
	await.Success(t, time.Minute, func() error {
		own := stepsIn(filepath.Join(lost.Dir, "data", "history"))
		if replica := stepsIn(filepath.Join(holder.Dir, "data", "history-replicas", lost.Name)); len(own) == 0 || !bytes.Equal(own, replica) {
			return fmt.Errorf("%s has %d of the %d bytes of the history of %s", holder.Name, len(replica), len(own), lost.Name)
		}
		return nil
	})
	await.Success(t, time.Minute, func() error { return checkLastReceived(ctx, other) })
	if err := lost.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(lost.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	c.AwaitOwner(t, "intake", lost.Name)
	await.Success(t, time.Minute, func() error {
		if _, err := other.ResendMessage(ctx, invoice.ID, api.ResendRequest{}); err == nil || !strings.Contains(err.Error(), lost.Name+", which is down") {
			return fmt.Errorf("resend without the node that has the content: %v", err)
		}
		return nil
	})
	if after, err := other.Message(ctx, again.ID); err != nil || !slices.Equal(after.History, before.History) {
		t.Errorf("history after the loss: %+v, %v; want %+v", after, err, before.History)
	}
	await.Success(t, time.Minute, func() error { return checkLastReceived(ctx, other) })
	find("1+1", api.MessageSettled)
	body, err := other.MessageExport(ctx, api.MessageFilter{History: true})
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	rows, err := csv.NewReader(body).ReadAll()
	if err != nil || len(rows) != 5 || !slices.ContainsFunc(rows, func(row []string) bool { return row[1] == "'=1+1.csv" }) {
		t.Errorf("the export has %q, want a header and four messages: %v", rows, err)
	}
}

func checkLastReceived(ctx context.Context, c *api.Client) error {
	if l, err := c.Location(ctx, "kept"); err != nil || l.LastReceived == nil {
		return fmt.Errorf("the location has no last received time: %+v, %v", l, err)
	}
	return nil
}

// checkResendPreview expects a message that was resent twice, its copies, and one without content.
func checkResendPreview(ctx context.Context, t *testing.T, c *api.Client, id string) {
	t.Helper()
	for request, want := range map[apitypes.ResendPreviewRequest][3]int{ // to resend, skipped, derived
		{}:                         {0, 2, 2},
		{ResentBefore: time.Now()}: {1, 1, 2},
		{Filter: api.MessageFilter{Search: "inv*.edi exists"}}: {0, 0, 1},
	} {
		await.Success(t, time.Minute, func() error {
			p, err := c.PreviewResend(ctx, request)
			if err != nil || [3]int{len(p.Messages), len(p.Skipped), p.Derived} != want {
				return fmt.Errorf("preview of %+v: got %+v, %v; want the counts %v", request, p, err, want)
			}
			return nil
		})
	}
	await.Success(t, time.Minute, func() error {
		_, err := c.ResendMessage(ctx, id, api.ResendRequest{IfResends: new(int64(0))})
		if err == nil {
			t.Fatal("an outdated preview sent another copy")
		}
		if strings.Contains(err.Error(), "instead of 0") {
			return nil
		}
		return err
	})
}

// stepsIn returns the bytes of a small history. It has a single segment.
func stepsIn(dir string) []byte {
	data, _ := os.ReadFile(filepath.Join(dir, "00000001.steps"))
	return data
}
