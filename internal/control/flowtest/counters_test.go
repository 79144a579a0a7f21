package flowtest

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestResponsesAndBackupsKeepTheNumber(t *testing.T) {
	d, err := config.ParseDeployment("app.yaml", []byte(`
counters: {seq: {digits: 1}}
receive_locations:
  in: {adapter: file, endpoint: {}, to: [main]}
send_ports:
  main: {adapter: http, endpoint: {}, counters: [seq], response_to: [out], backup: spare}
  spare: {adapter: http, endpoint: {url: "{{counter.seq}}"}, counters: [seq], response_to: [out]}
  out: {adapter: file, endpoint: {}}
`), config.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files := fstest.MapFS{"input/a": {}, "input/b": {}, "responses/main/1.txt": {}, "responses/main/2.error": {}, "responses/spare/1.txt": {}}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	r := NewRunner(steptrial.Config{Deployment: d})
	defer r.Close()
	result := r.Run(t.Context(), dir, true)
	got, err := os.ReadFile(dir + "/expected/spare/b.request")
	if want := "url: {{counter.seq}} = 2\n"; string(got) != want {
		t.Errorf("got %q, %v, want %q; result: %+v", got, err, want, result)
	}
}
