package cluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// claimBroker is a broker with one stream.
func claimBroker(t *testing.T) (string, jetstream.Stream) {
	t.Helper()
	broker, err := natsd.Start(natsd.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Stop)
	js := testserver.ConnectJetStream(t, broker.URL())
	stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders"}})
	if err != nil {
		t.Fatal(err)
	}
	return broker.URL(), stream
}

// A message above the broker's size limit is stored through a file port. The consumer of the
// claim can find the file from the claim's body and from the receive location's properties.
func TestLargeMessagesUseClaimCheck(t *testing.T) {
	t.Parallel()
	broker, stream := claimBroker(t)
	in, contents, told := t.TempDir(), t.TempDir(), t.TempDir()
	testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue")).MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  files: {host: h, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [erp]}
  orders: {host: h, adapter: queue, endpoint: {broker: %[4]q, stream: ORDERS, consumer: test}}
send_ports:
  erp: {host: h, adapter: queue, endpoint: {broker: %[4]q, stream: ORDERS, subject: orders}, claim_check: {port: contents}}
  contents: {host: h, adapter: file, endpoint: {directory: %[2]q, name: "{{fairlead.id}}.bin"}}
  told: {host: h, adapter: file, endpoint: {directory: %[3]q, name: "{{claim.name}}", if_exists: replace}}
routes: [{when: '"claim.name" in context', to: [told]}]
`, in, contents, told, broker), "h")
	large := bytes.Repeat([]byte("0123456789abcdef"), 3<<16) // three times what the broker accepts
	if err := testcluster.PutFile(filepath.Join(in, "large.bin"), large, 0o644); err != nil {
		t.Fatal(err)
	}
	await.Success(t, time.Minute, func() error {
		if found, _ := filepath.Glob(filepath.Join(told, "*.bin")); len(found) == 0 {
			return errors.New("no claim came back from the broker")
		}
		return nil
	})
	m, err := stream.GetMsg(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	var claim struct {
		Directory, Name string
		Size            int
	}
	if err := json.Unmarshal(m.Data, &claim); err != nil {
		t.Fatalf("%v in %q", err, m.Data)
	}
	got, err := os.ReadFile(filepath.Join(claim.Directory, claim.Name))
	if err != nil || !bytes.Equal(got, large) || claim.Size != len(large) {
		t.Errorf("claim %+v resolves to %d bytes, %v; want %d", claim, len(got), err, len(large))
	}
	if found, _ := filepath.Glob(filepath.Join(told, claim.Name)); len(found) != 1 {
		t.Errorf("the receive location reported no properties for %s", claim.Name)
	}
}

// A second location retrieves the full message and removes the file. Small messages bypass the
// claim check.
func TestClaimCheckRestoresLargeMessages(t *testing.T) {
	t.Parallel()
	broker, _ := claimBroker(t)
	in, contents, out := t.TempDir(), t.TempDir(), t.TempDir()
	testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue")).MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  files: {host: h, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [erp]}
  orders: {host: h, adapter: queue, endpoint: {broker: %[4]q, stream: ORDERS, consumer: test}, claims: contents, to: [out]}
  contents: {host: h, adapter: file, endpoint: {directory: %[2]q, stable_for: 0s}, schedule: {every: 1m}}
send_ports:
  erp: {host: h, adapter: queue, endpoint: {broker: %[4]q, stream: ORDERS, subject: orders}, claim_check: {port: claims}}
  claims: {host: h, adapter: file, endpoint: {directory: %[2]q, name: "{{fairlead.id}}.bin"}}
  out: {host: h, adapter: file, endpoint: {directory: %[3]q, name: "{{file.name}}", if_exists: replace}}
`, in, contents, out, broker), "h")
	sent := map[string][]byte{"small.bin": []byte("small")}
	for i := range 3 {
		sent[fmt.Sprintf("large%d.bin", i)] = bytes.Repeat([]byte(fmt.Sprintf("%016d", i)), 3<<16) // three times what the broker accepts
	}
	for name, content := range sent {
		if err := testcluster.PutFile(filepath.Join(in, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	await.Success(t, time.Minute, func() error {
		for name, want := range sent {
			if got, err := os.ReadFile(filepath.Join(out, name)); err != nil || !bytes.Equal(got, want) {
				return fmt.Errorf("%s: %d bytes, %v; want %d", name, len(got), err, len(want))
			}
		}
		if left, _ := filepath.Glob(filepath.Join(contents, "*.bin")); len(left) > 0 {
			return fmt.Errorf("%d files of claims are left", len(left))
		}
		return nil
	})
}
