package deployments

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/handler"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

const running = `
hosts: {files: {clustered: true}}
receive_locations: {in: {host: files, adapter: elsewhere, endpoint: {}, to: [out]}}
send_ports: {out: {host: files, adapter: disk, endpoint: {name: NAME}}}
`

// A deployment that an earlier version accepted keeps running, and its findings are reported.
func TestOutdatedDeploymentIsReportedNotRejected(t *testing.T) {
	d := New(Config{Log: testlog.New(t), Adapters: adapters.Of(handler.Binary{Name: "disk", Send: &handler.Side{Schema: []byte(
		`{"type": "object", "properties": {"name": {"type": "string", "examples": ["{{fairlead.id}}"]}}}`)}})})
	d.examine(t.Context(), &pb.Deployment{Version: 3, Name: "app.yaml", Source: []byte(strings.Replace(running, "NAME", `"%SourceFileName%"`, 1))})
	if got := d.Findings(3); len(got) != 1 || !strings.Contains(got[0], "%SourceFileName% is not a Fairlead placeholder") {
		t.Errorf("got findings %q, want only the one about the macro", got)
	}
	if got := d.Findings(4); got != nil {
		t.Errorf("got findings %q for a deployment that was not reviewed", got)
	}
	d.examine(t.Context(), &pb.Deployment{Version: 4, Name: "app.yaml", Source: []byte(strings.Replace(running, "NAME", `"{{file.name}}"`, 1))})
	if got := d.Findings(4); len(got) != 0 {
		t.Errorf("got findings %q, want none", got)
	}
}
