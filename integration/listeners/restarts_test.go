package listeners

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const oneListener = `
hosts: {h: {clustered: true, drain_timeout: 5m}}
receive_locations:
  in: {host: h, adapter: http, endpoint: {listen: %q, auth: none, read_timeout: 5m, max_connections: %d}, to: [out]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %q}}
`

func TestListenerWaitsForItsPortAndFinishesUploads(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "http"))
	cli := c.CLI(t, c.Nodes[0])
	port, release, err := freeport.Take(1)
	check(t, err)
	defer release()
	address, out := fmt.Sprintf("127.0.0.1:%d", port), t.TempDir()
	other, err := net.Listen("tcp", address)
	check(t, err)
	defer other.Close()
	c.MustDeploy(t, fmt.Sprintf(oneListener, address, 100, out), "h")
	cli.AwaitOutput("address already in use", "location", "show", "in")
	check(t, other.Close())

	changed := filepath.Join(t.TempDir(), "app.yaml")
	check(t, os.WriteFile(changed, fmt.Appendf(nil, oneListener, address, 200, out), 0o600))
	for i, args := range [][]string{{"deploy", changed}, {"host", "stop", "h"}} {
		upload, replies := awaitUploadStatus(t, address, http.StatusContinue)
		command := cli.Command(args...)
		check(t, command.Start())
		wait := sync.OnceValue(command.Wait)
		if args[0] == "deploy" {
			check(t, wait())
		} else {
			awaitUploadStatus(t, address, http.StatusServiceUnavailable)
		}
		_, err := io.WriteString(upload, "order")
		check(t, err)
		if got := readStatus(replies); got != http.StatusAccepted || len(delivered(t, out)) != i+1 {
			t.Errorf("%v: the upload got status %d, and the port has %v", args, got, delivered(t, out))
		}
		check(t, wait())
	}
}

const threeListeners = `
hosts: {h: {clustered: true, drain_timeout: 10m}}
receive_locations:
  slow: {host: h, adapter: http, endpoint: {listen: %[1]q, auth: none, read_timeout: %[4]dm}, to: [out]}
  quick: {host: h, adapter: http, endpoint: {listen: %[2]q, auth: none, read_timeout: %[4]dm}, to: [out]}
  redirected: {host: h, adapter: http, endpoint: {listen: %[3]q, auth: none, read_timeout: %[4]dm}, to: [moved]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %[5]q}}
  moved: {host: h, adapter: file, endpoint: {directory: %[6]q}}
`

func TestUploadKeepsNoOtherListenerClosed(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "http"))
	slow, quick, redirected := adaptertest.FreeAddress(t), adaptertest.FreeAddress(t), adaptertest.FreeAddress(t)
	out, before, after := t.TempDir(), t.TempDir(), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(threeListeners, slow, quick, redirected, 10, out, before), "h")
	begin := func(address string) (finish func()) {
		upload, replies := awaitUploadStatus(t, address, http.StatusContinue)
		return func() {
			_, err := io.WriteString(upload, "order")
			check(t, err)
			if got := readStatus(replies); got != http.StatusAccepted {
				t.Fatalf("the upload to %s got status %d", address, got)
			}
		}
	}
	finish := map[string]func(){slow: begin(slow), quick: begin(quick), redirected: begin(redirected)}

	changed := filepath.Join(t.TempDir(), "app.yaml")
	check(t, os.WriteFile(changed, fmt.Appendf(nil, threeListeners, slow, quick, redirected, 11, out, after), 0o600))
	deploy := c.CLI(t, c.Nodes[0]).Command("deploy", changed)
	check(t, deploy.Run())
	for _, address := range []string{quick, redirected, slow} {
		begin(address)()
		finish[address]()
	}
	for dir, want := range map[string]int{out: 4, before: 0, after: 2} {
		if got := delivered(t, dir); len(got) != want {
			t.Errorf("%s has %v, want %d files", dir, got, want)
		}
	}
}

const separateHosts = `
hosts: {intake: {clustered: true, drain_timeout: 5m}, outbound: {clustered: true, drain_timeout: 5m}, idle: {clustered: true}}
receive_locations:
  in: {host: intake, adapter: http, endpoint: {listen: %q, auth: none, read_timeout: 5m}, to: [out]}
send_ports:
  out: {host: outbound, adapter: file, endpoint: {directory: %q}}
  unrelated: {host: idle, adapter: file, endpoint: {directory: %q}}
`

func TestShutdownKeepsAnotherHostsPortForAnUpload(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "http"))
	address, out := adaptertest.FreeAddress(t), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(separateHosts, address, out, t.TempDir()), "intake", "outbound", "idle")
	upload, replies := awaitUploadStatus(t, address, http.StatusContinue)

	check(t, c.Nodes[0].Signal(syscall.SIGTERM))
	c.AwaitStatus(t, "the unrelated host is released", func(s *api.Status) bool { return cluster.Owner(s, "idle") == "" })
	awaitUploadStatus(t, address, http.StatusServiceUnavailable)
	_, err := io.WriteString(upload, "order")
	check(t, err)
	if got := readStatus(replies); got != http.StatusAccepted || len(delivered(t, out)) != 1 {
		t.Errorf("the upload got status %d, and the port has %v", got, delivered(t, out))
	}
}

// awaitUploadStatus starts uploads of five bytes until the headers of one get a status.
func awaitUploadStatus(t *testing.T, address string, want int) (conn net.Conn, replies *bufio.Reader) {
	t.Helper()
	await.Success(t, await.Limit, func() (err error) {
		if conn, err = net.Dial("tcp", address); err != nil {
			return err
		}
		_ = conn.SetDeadline(time.Now().Add(2 * await.Limit))
		fmt.Fprint(conn, "POST / HTTP/1.1\r\nHost: in\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n")
		replies = bufio.NewReader(conn)
		if got := readStatus(replies); got != want {
			conn.Close()
			return fmt.Errorf("got status %d, want %d", got, want)
		}
		return nil
	})
	t.Cleanup(func() { conn.Close() })
	return conn, replies
}

// readStatus returns 0 if there is no response.
func readStatus(r *bufio.Reader) int {
	response, err := http.ReadResponse(r, nil)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}
