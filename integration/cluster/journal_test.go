package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// receiptFlow copies files between two folders.
type receiptFlow struct {
	*testcluster.Cluster
	t       *testing.T
	in, out string
	sent    int
}

func startReceiptFlow(t *testing.T, nodes int, options ...testcluster.Option) *receiptFlow {
	t.Helper()
	f := &receiptFlow{Cluster: testcluster.Start(t, nodes, append(options, testcluster.Adapters(t, "file"))...), t: t, in: t.TempDir(), out: t.TempDir()}
	f.MustDeploy(t, fmt.Sprintf(`
receive_locations:
  in: {adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 200ms}, to: [out]}
send_ports:
  out: {adapter: file, endpoint: {directory: %q, name: "{{filename}}", if_exists: rename}}
`, f.in, f.out), "main")
	return f
}

func (f *receiptFlow) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *receiptFlow) put(files int) {
	f.t.Helper()
	for range files {
		f.sent++
		f.must(testcluster.PutFile(filepath.Join(f.in, fmt.Sprint(f.sent, ".txt")), fmt.Append(nil, f.sent), 0o600))
	}
}

func (f *receiptFlow) awaitDelivery() {
	f.t.Helper()
	testcluster.AwaitFiles(f.t, f.out, f.sent)
	testcluster.AwaitEmpty(f.t, f.in, testcluster.Timeout)
}

// snapshot makes a node's ledger take one, after which a restart applies no earlier entry again.
func (f *receiptFlow) snapshot(n *cluster.Node) {
	f.t.Helper()
	f.must(os.WriteFile(filepath.Join(f.Dir, "passphrase"), []byte("a passphrase for the test"), 0o600))
	f.CLI(f.t, n).Run("backup", "cluster.age", "--passphrase-file", "passphrase")
}

// wantExport requires a node's journal alone to have one row for each file.
func (f *receiptFlow) wantExport(n *cluster.Node) {
	f.t.Helper()
	await.Success(f.t, time.Minute, func() error {
		return testcluster.Call(f.t.Context(), n, func(ctx context.Context, c *api.Client) error {
			var names []string
			coverage, err := proof.EachRow(ctx, c, apitypes.DeliveryFilter{}, func(r proof.Row) { names = append(names, filepath.Base(r["written"])) })
			slices.Sort(names)
			if err == nil && (!slices.Equal(names, testcluster.FinalNames(f.t, f.out)) || !coverage.Complete || coverage.Notes != nil) {
				err = fmt.Errorf("%s exports %d rows for %d files, with %+v", n.Name, len(names), f.sent, coverage)
			}
			return err
		})
	})
}

func TestSingleNodeKeepsEveryReceiptThroughKills(t *testing.T) {
	t.Parallel()
	f := startReceiptFlow(t, 1)
	n := f.Nodes[0]
	f.put(20)
	f.awaitDelivery()
	f.snapshot(n)
	f.put(300)
	await.Until(t, "some more files arrive", func() bool { return len(testcluster.FinalNames(t, f.out)) > 100 })
	f.must(n.Kill())
	f.Restart(t, n)
	f.awaitDelivery()
	f.wantExport(n)
}

func TestWitnessSuppliesTheJournalWhileTheOtherMemberIsDown(t *testing.T) {
	t.Parallel()
	f := startReceiptFlow(t, 3, testcluster.Witness)
	a, b := f.Nodes[0], f.Nodes[1]
	f.put(50)
	f.awaitDelivery()
	f.snapshot(b)
	f.Stop(t, b)
	f.must(os.RemoveAll(filepath.Join(b.Dir, "data", "journal")))
	f.put(50)
	f.awaitDelivery()
	f.must(a.Kill())
	f.Restart(t, b)
	f.wantExport(b)
}
