package cluster

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestHistoryHasExtractedPropertiesAndWrittenName(t *testing.T) {
	t.Parallel()
	src, dst := t.TempDir(), t.TempDir()
	if err := os.WriteFile(src+"/a.xml", []byte("<o><n>PO4711</n><c>ACME</c><p>opensesame</p></o>"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "steps"))
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  in:
    {host: edi, adapter: file, endpoint: {directory: %q, stable_for: 100ms}, schedule: {every: 100ms}, to: [out],
     steps: [{step: extract, with: {format: xml, properties: {order: /o/n, password: /o/p, copy: /o/p}}}]}
send_ports:
  out:
    {host: edi, adapter: file, endpoint: {directory: %q, name: "final-{{filename}}", if_exists: replace},
     steps: [{step: extract, with: {format: xml, properties: {customer: /o/c}}}]}
`, src, dst), "edi")
	for _, text := range []string{"final-a.xml", "po4711", "acme"} {
		var m *api.Message
		await.Until(t, "a search for "+text, func() bool {
			list, err := client(t, c.Nodes[0]).Messages(t.Context(), api.MessageFilter{Text: text, History: true})
			if err != nil || len(list.Messages) != 1 {
				return false
			}
			m, err = client(t, c.Nodes[0]).Message(t.Context(), list.Messages[0].ID)
			return err == nil
		})
		written := slices.ContainsFunc(m.History, func(s api.Step) bool { return strings.HasSuffix(s.Written, "final-a.xml") })
		if !written || m.Context["custom.order"] != "PO4711" || strings.Contains(fmt.Sprint(m), "opensesame") {
			t.Errorf("search for %s: %+v", text, m)
		}
	}
}
