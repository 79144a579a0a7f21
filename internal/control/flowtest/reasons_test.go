package flowtest

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// integration/develop tests the causes of real steps.
func TestUpdateRecordsCausesAndKeepsChosenReasons(t *testing.T) {
	d, err := config.ParseDeployment("app.yaml", []byte(`
application: shop
counters: {seq: {per: "{{custom.partner}}"}}
receive_locations:
  in: {adapter: file, endpoint: {}}
routes:
  - {when: 'context["file.name"] == "refused"', to: [call]}
  - {when: 'context["file.name"] == "unnumbered"', to: [out]}
send_ports:
  call: {adapter: http, endpoint: {}, response_to: [out]}
  out: {adapter: file, endpoint: {}, counters: [seq]}
`), config.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files := fstest.MapFS{
		"input/refused": {}, "responses/call/1.error": {Data: []byte("404")},
		"input/unnumbered": {}, "input/unrouted": {},
		"input/chosen": {}, "expected/_suspended/chosen": {Data: []byte("route matches\n")},
		"input/outdated": {}, "expected/_suspended/outdated": {Data: []byte("no-rout\n")},
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	r := NewRunner(steptrial.Config{Deployment: d})
	defer r.Close()
	if result := r.Run(t.Context(), dir, true); result.State != Updated {
		t.Fatalf("got %+v, want an update", result)
	}
	for name, want := range map[string]string{
		"refused":    "send-failed: port call\n",
		"unnumbered": "send-failed: port out: counter seq\n",
		"unrouted":   "no-route\n",
		"chosen":     "route matches\n",
		"outdated":   "no-route\n",
	} {
		if got, err := os.ReadFile(filepath.Join(dir, ExpectedDir, suspendedDir, name)); string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, want)
		}
	}
	if result := r.Run(t.Context(), dir, false); result.State != Passed {
		t.Errorf("after the update: got %+v", result)
	}
}
