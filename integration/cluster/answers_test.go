package cluster

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

const gatewayAcrossNodes = `
hosts:
  intake: {clustered: true, possible_owners: [%[1]s, %[2]s]}
  backend: {clustered: true, possible_owners: [%[3]s]}
receive_locations:
  direct: {host: intake, adapter: http, endpoint: {listen: %[4]q, path: /direct, auth: none}, to: [service], reply_from: service}
  stored: {host: intake, adapter: http, endpoint: {listen: %[4]q, path: /stored, auth: none}, to: [service], reply_from: service, keep: cluster}
  routed: {host: intake, adapter: http, endpoint: {listen: %[4]q, path: /routed, auth: none}, to: [download]}
send_ports:
  service: {host: backend, adapter: http, endpoint: {url: %[5]q}}
  download: {host: intake, adapter: http, endpoint: {url: %[5]q}, response_to: [files]}
  files: {host: intake, adapter: file, endpoint: {directory: %[6]q, name: response, latest_only: true}}
`

func TestAnswersOfAnyKindAndSizeReachTheCaller(t *testing.T) {
	t.Parallel()
	const large = 5 << 20
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http"), testcluster.QueueServers)
	address, dir, client, service := testhttp.ListenAddress(t), t.TempDir(), testhttp.NewClient(t), testhttp.StartScriptedService(t)
	c.AwaitQueueServers(t)
	c.MustDeploy(t, fmt.Sprintf(gatewayAcrossNodes, c.Nodes[0].Name, c.Nodes[1].Name, c.Nodes[2].Name, address, service.URL, dir), "intake", "backend")
	content, _ := io.ReadAll(testhttp.ResponseBody(large))
	call := func(path, request string) (a testhttp.Response) {
		await.Success(t, time.Minute, func() error {
			if a = testhttp.Post(t.Context(), client, "http://"+address+path, request, request); a.Status == 0 || strings.Contains(a.Body, "Repeat the request later") {
				return fmt.Errorf("%s, %s: %+v", path, request, a)
			}
			return nil
		})
		return a
	}

	call("/routed", fmt.Sprint("200 ", large))
	testcluster.AwaitFiles(t, dir, 1)
	if got, err := os.ReadFile(filepath.Join(dir, "response")); string(got) != string(content) {
		t.Errorf("the routed response has %d bytes and differs: %v", len(got), err)
	}
	await.Success(t, time.Minute, func() error { return unfinishedEndpoints(t, c) })

	for _, repeat := range []bool{false, true} {
		if repeat {
			c.Stop(t, c.Node(c.AwaitOwner(t, "intake", "")))
		}
		for _, path := range []string{"/direct", "/stored"} {
			for _, q := range []struct {
				status, size int
				temporary    bool
				unstored     int // the status of a repeat without the body
			}{
				{429, 9, true, 0}, {503, 9, true, 0}, {403, 9, true, 0}, {404, 9, false, 404}, {303, 9, false, 303},
				{500, 9, false, 500}, {500, large, false, 500}, {200, large, false, 202},
			} {
				before, wantStatus, wantBody, wantCalls := service.Calls.Load(), q.status, true, int64(1)
				if repeat && !q.temporary {
					if wantCalls = 0; path == "/direct" {
						wantStatus, wantBody = q.unstored, false
					}
				}
				a := call(path, fmt.Sprint(q.status, q.size))
				if calls := service.Calls.Load() - before; a.Status != wantStatus || (a.Body == string(content[:q.size])) != wantBody || calls != wantCalls {
					t.Errorf("%s, %+v, repeat: %v: got %d %.200q after %d calls", path, q, repeat, a.Status, a.Body, calls)
				}
			}
		}
		for _, n := range c.Nodes {
			await.Success(t, 30*time.Second, func() error { return spooledFiles(n.Dir) })
		}
	}
}

// spooledFiles describes a file in one of a node's spools.
func spooledFiles(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasPrefix(filepath.Base(filepath.Dir(path)), "spool") {
			return fmt.Errorf("%s is still in the spool", path)
		}
		return err
	})
}
