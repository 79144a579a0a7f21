package listeners

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

const uploads = `
hosts: {h: {clustered: true}}
receive_locations:
  files: {host: h, adapter: http, endpoint: {listen: %[1]q, path: /up/files, auth: none, multipart: files}, to: [files, service]}
  raw: {host: h, adapter: http, endpoint: {listen: %[1]q, path: /up/raw, auth: none}, to: [raw, service]}
send_ports:
  files: {host: h, adapter: file, endpoint: {directory: %[2]q, name: "{{http.form.batch}}-{{filename}}", if_exists: rename}}
  raw: {host: h, adapter: file, endpoint: {directory: %[3]q, name: "{{fairlead.id}}", if_exists: rename}}
  service: {host: h, adapter: http, endpoint: {url: %[4]q, idempotent: true}}
`

// The owner dies during the second of three files. curl chooses a new boundary for each repeat.
func TestUploadArrivesOnceAcrossAFailover(t *testing.T) {
	c, address := start(t)
	nginx := servers.Start(t, "nginx", "EXTRA=location /up/ { auth_basic off; proxy_pass http://"+address+"; proxy_http_version 1.1; proxy_request_buffering off; }")
	var keys sync.Map
	var held atomic.Int32
	killedCh := make(chan struct{})
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if _, repeat := keys.LoadOrStore(r.Header.Get("Idempotency-Key"), true); !repeat && strings.Contains(string(body), "second") {
			held.Add(1)
			select {
			case <-killedCh:
			case <-t.Context().Done():
			}
		}
	}))
	t.Cleanup(service.Close)
	source, filesDir, rawDir := t.TempDir(), t.TempDir(), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(uploads, address, filesDir, rawDir, service.URL), "h")

	form, want := []string{"-H", "Idempotency-Key: k", "-F", "batch=7"}, map[string]string{}
	for _, name := range []string{"first", "second", "third"} {
		want["7-"+name] = strings.Repeat(name, 20_000)
		check(t, os.WriteFile(filepath.Join(source, name), []byte(want["7-"+name]), 0o600))
		form = append(form, "-F", "file=@"+filepath.Join(source, name))
	}
	urls := []string{"http://" + nginx.Address(0) + "/up/files", "http://" + nginx.Address(0) + "/up/raw"}
	var callers sync.WaitGroup
	t.Cleanup(callers.Wait)
	for _, url := range urls {
		callers.Go(func() {
			await.Poll(t.Context(), await.Limit, func() error {
				if status, _ := curl(t, append([]string{url}, form...)...); held.Load() < 2 {
					return fmt.Errorf("got %s before the location was ready", status)
				}
				return nil
			})
		})
	}
	await.Until(t, "both uploads are in flight", func() bool { return held.Load() == 2 })
	check(t, c.Node(c.AwaitOwner(t, "h", "")).Kill())
	close(killedCh)
	callers.Wait()

	for _, url := range urls {
		request := append([]string{url}, form...)
		if first, repeat := awaitStatus(t, "202", request...), awaitStatus(t, "202", request...); first != repeat {
			t.Errorf("%s: got %s, then %s", url, first, repeat)
		}
		awaitStatus(t, "422", append(request, "-F", "more=1")...)
	}
	if got := delivered(t, filesDir); !maps.Equal(got, want) {
		t.Errorf("got the files %v, want each of the three once and intact", slices.Sorted(maps.Keys(got)))
	}
	if forms, calls := len(delivered(t, rawDir)), len(maps.Collect(keys.Range)); forms != 1 || calls != 4 {
		t.Errorf("got %d whole forms and %d keys at the service, want 1 and 4", forms, calls)
	}
}
