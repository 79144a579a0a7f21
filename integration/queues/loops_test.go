package queues

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// Validation only warns of these loops, because they depend on a step.
func TestAMessageThatKeepsComingBackRaisesAnAlert(t *testing.T) {
	t.Parallel()
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "{}") }))
	t.Cleanup(service.Close)
	expand := strings.NewReplacer(
		// A copy that is read before its port has reported the name gets one more round.
		"INBOX", `adapter: file, endpoint: {directory: DIR/in, max_depth: 1, stable_for: 2s}, schedule: {every: 100ms}`,
		"BACK", `adapter: file, endpoint: {directory: DIR/in/back}`,
		"OUT", `out: {adapter: file, endpoint: {directory: DIR/out}}`,
		"QUEUE", `adapter: queue, endpoint: {broker: "embedded:", queue: orders}`,
		"SERVICE", `adapter: http, endpoint: {url: "`+service.URL+`"}`,
		"PASSES", `steps: [{step: validate, with: {format: json}}]`,
		"FAILS", `steps: [{step: validate, with: {format: xml}}]`,
	).Replace
	for name, c := range map[string]struct {
		locations, ports string
		// perRound is the number of files that each round adds to the folder out.
		perRound int
	}{
		"folder":               {`in: {INBOX, PASSES, to: [out, back]}`, `OUT, back: {BACK}`, 1},
		"parts":                {`in: {INBOX, steps: [{step: split, with: {format: lines}}], to: [out, back]}`, `OUT, back: {BACK}`, 1},
		"location's failed_to": {`in: {INBOX, FAILS, to: [out], failed_to: back}`, `OUT, back: {BACK}`, 0},
		"port's failed_to":     {`in: {INBOX, to: [out, strict]}`, `OUT, back: {BACK}, strict: {QUEUE, FAILS, failed_to: back}`, 1},
		"response":             {`in: {INBOX, PASSES, to: [out, call]}`, `OUT, call: {SERVICE, response_to: [back]}, back: {BACK}`, 1},
		"batch":                {`in: {INBOX, PASSES, to: [out, back]}`, `OUT, back: {BACK, batch: {format: lines, max_messages: 1}}`, 1},
		"queue":                {`feed: {INBOX, to: [first]}, in: {QUEUE, PASSES, to: [out, again]}`, `OUT, first: {QUEUE}, again: {QUEUE, rate: 2/s}`, 1},
		"folder and queue":     {`in: {INBOX, to: [out, queue]}, queue: {QUEUE, PASSES, to: [back]}`, `OUT, queue: {QUEUE}, back: {BACK}`, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			adapters := testcluster.Adapters(t, "file", "http", "queue", "steps", "fairlead-batch")
			s := newSite(t, testcluster.Start(t, 1, adapters, testcluster.QueueServers), "in", "in/back", "out")
			s.deploy(expand("receive_locations: {" + c.locations + "}\nsend_ports: {" + c.ports + "}\n"))
			s.write("in/order", "{}\n")
			s.prints("status", "a message keeps coming back")
			testcluster.AwaitFiles(t, filepath.Join(s.Dir, "out"), 4*c.perRound) // it is not suspended
		})
	}
}
