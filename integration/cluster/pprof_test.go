package cluster

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestProfilesOfANodeAndItsAdapters(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "steps"))
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {one: {clustered: true}, two: {clustered: true}}
receive_locations:
  in: {host: one, adapter: file, endpoint: {directory: %q}, steps: [{step: compress, with: {format: gzip}}], to: [out]}
send_ports:
  out: {host: two, adapter: file, endpoint: {directory: %q}}
`, t.TempDir(), t.TempDir()), "one", "two")
	for args, want := range map[string]string{
		"cpu p --seconds 1": "nanoseconds",
		"heap p":            "inuse_space",
		"goroutine p":       "hashicorp/raft",
		"cpu p --seconds 1 --adapter file --host two": "nanoseconds",
		"allocs p --adapter file --host two":          "alloc_space",
		"goroutine p --adapter file --host one":       "plugins/file/main.go",
		"goroutine p --adapter steps":                 "plugins/steps/main.go",
	} {
		c.CLI(t, c.Nodes[0]).AwaitSuccess(strings.Fields("node pprof " + args)...)
		data, _ := os.ReadFile(filepath.Join(c.Dir, "p"))
		r, err := gzip.NewReader(bytes.NewReader(data))
		if err == nil {
			data, err = io.ReadAll(r)
		}
		if err != nil || !bytes.Contains(data, []byte(want)) {
			t.Errorf("%s: the profile does not contain %q (error %v)", args, want, err)
		}
	}
	for r, want := range map[api.PprofRequest]string{
		{Kind: "trace"}:                  "unknown profile",
		{Kind: "cpu", Seconds: 121}:      "2m0s",
		{Kind: "cpu", Seconds: -1}:       "2m0s",
		{Kind: "heap", Seconds: 1}:       "only to a CPU profile",
		{Host: "one"}:                    "which adapter",
		{Adapter: "file"}:                "one, two",
		{Adapter: "file", Host: "three"}: "one, two",
	} {
		wantProfileRefused(t, c, r, http.StatusBadRequest, want)
	}
	wantProfileRefused(t, c, api.PprofRequest{Adapter: "ftp"}, http.StatusNotFound, "not running on node")
	if role := api.Rights()["GET /v1/pprof"]; role != api.RoleAdmin {
		t.Errorf("profiles require the role %q, want admin", role)
	}
}

func TestAReleasedAdapterCannotBeProfiled(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, func(cfg *cluster.Config) { _, cfg.Adapters = released.First.Programs(t) })
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %q}}
`, t.TempDir()), "h")
	wantProfileRefused(t, c, api.PprofRequest{Adapter: "file"}, http.StatusConflict, "does not support profiling")
}

func wantProfileRefused(t *testing.T, c *testcluster.Cluster, r api.PprofRequest, status int, text string) {
	t.Helper()
	err := c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) error {
		_, err := client.Pprof(ctx, r)
		return err
	})
	if p, ok := errors.AsType[*api.Problem](err); !ok || p.Status != status || !strings.Contains(p.Detail, text) {
		t.Errorf("%+v: got %v, want status %d and %q", r, err, status, text)
	}
}
