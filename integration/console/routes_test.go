package console

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func TestARouteThatCannotApplyIsRefusedOnlyWhenItIsWritten(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a node")
	}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	file := "receive_locations:\n  inbox: {adapter: file, endpoint: {directory: " + n.folder("in") + "}}\n" +
		"send_ports: {erp: {adapter: discard}, test: {adapter: discard}}\nroutes: [{to: [erp]}]\n"
	mistake := strings.Replace(file, "inbox: {", "inbox: {to: [test], ", 1)
	const override = "--set=receive_locations.inbox.to=[test]"
	expect := func(accepted bool, source string, args ...string) {
		t.Helper()
		writeFile(t, source, n.Dir, "app.yaml")
		if out, err := n.Try(args...); (err == nil) != accepted || !strings.Contains(out, "can never apply") {
			t.Errorf("%v: got %v, %s", args, err, out)
		}
	}
	for _, command := range []string{"validate", "deploy"} {
		expect(false, mistake, command, "app.yaml")
		expect(false, mistake, command, "app.yaml", override)
		expect(true, file, command, "app.yaml", override)
	}
	expect(true, n.Run("application", "show")+"hosts: {main: {clustered: true}, spare: {}}\n", "deploy", "app.yaml")
	n.mustDeploy(file)
	expect(false, mistake, "deploy", "app.yaml")
	expect(true, file, "application", "rollback", "default")
}
