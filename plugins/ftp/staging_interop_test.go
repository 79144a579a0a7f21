package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// vsftpd does not list hidden files, and both servers reply 550 to more than missing files.
func TestInteropStaging(t *testing.T) {
	t.Parallel()
	everyRealServer(t, func(t *testing.T, s *realServer) {
		for _, names := range []string{files.NamesHidden, files.NamesVisible, files.NamesShort} {
			open := func() sdk.StagingSink {
				return newSink(t, with(s.props, "name", "order.edi", "latest_only", true, "temporary_names", names)).Prober.(sdk.StagingSink)
			}
			ctx, old, next, m := testContext(t), open(), open(), newMessage(t, []byte("order"))
			stage := func(k sdk.StagingSink) string {
				t.Helper()
				receipt, err := k.Stage(ctx, m)
				if err != nil || len(s.names(t)) != 2 {
					t.Fatalf("%s names: stage: %v with files %q, want the file and its marker", names, err, s.names(t))
				}
				m.Attempted = true
				return receipt
			}
			publish := func(receipt string, want sdk.Publication) {
				t.Helper()
				if got, err := next.Publish(ctx, m, receipt, true); got != want || err != nil {
					t.Fatalf("%s names: publish with files %q: %+v, %v, want %+v", names, s.names(t), got, err, want)
				}
			}
			receipt := stage(old)
			if got, err := next.Abort(ctx, receipt); got != sdk.Absent || err != nil {
				t.Fatalf("%s names: abort: %d, %v", names, got, err)
			}
			publish(receipt, sdk.Publication{Arrival: sdk.Unknown})
			stage(old)
			receipt = stage(next)
			publish(receipt, sdk.Publication{Arrival: sdk.Arrived})
			if !slices.Contains(s.names(t), "order.edi") || os.Remove(filepath.Join(s.Dir, "order.edi")) != nil {
				t.Fatalf("%s names: files %q, want the order", names, s.names(t))
			}
			publish(receipt, sdk.Publication{Arrival: sdk.Arrived, Inferred: true})
			if err := next.Release(ctx, receipt); err != nil || len(s.names(t)) > 0 {
				t.Fatalf("%s names: release: %v, left %q", names, err, s.names(t))
			}
		}
	})
}
