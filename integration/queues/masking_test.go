package queues

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

const queryThroughStream = `
hosts: {h: {clustered: true}}
receive_locations:
  web: {host: h, adapter: http, endpoint: {listen: "ADDRESS", tls: none, auth: none}, to: [stream]}
  back: {host: h, adapter: queue, endpoint: {STREAM, consumer: back}, to: [out]}
send_ports:
  stream: {host: h, adapter: queue, endpoint: {STREAM, subject: orders}}
  out: {host: h, adapter: file, endpoint: {directory: DIR/out, name: "{{http.query}}", if_exists: replace}}
`

func TestRunningPortOmitsMaskedNames(t *testing.T) {
	t.Parallel()
	s := newSite(t, testcluster.Start(t, 1, testcluster.Adapters(t, "file", "http", "queue")), "out")
	address := testhttp.ListenAddress(t)
	s.MustDeploy(t, strings.NewReplacer("DIR", s.Dir, "ADDRESS", address, "STREAM", startStream(t, "orders")).Replace(queryThroughStream), "h")
	arrives := func(query string) {
		await.Success(t, testcluster.Timeout, func() error {
			response, err := http.Post("http://"+address+"/?order=1&pin=4711", "text/plain", strings.NewReader("order"))
			if err != nil {
				return err
			}
			response.Body.Close()
			files, _ := filepath.Glob(filepath.Join(s.Dir, "out", "*"))
			if !slices.Contains(files, filepath.Join(s.Dir, "out", query)) {
				return fmt.Errorf("the files are %v, want %s", files, query)
			}
			return nil
		})
	}
	arrives("order=1&pin=4711")
	s.run("cluster set masking.names=pin")
	arrives("order=1")
}
