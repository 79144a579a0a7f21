//go:build unix

package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// hasAlert reports whether a node has an alert about the named object that contains the text.
func hasAlert(t *testing.T, n *Node, name, text string) bool {
	t.Helper()
	s, err := n.backend.Status(t.Context())
	return err == nil && slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return a.Name == name && strings.Contains(a.Text, text) })
}

func TestLinksOutOfGrantedDirectories(t *testing.T) {
	t.Parallel()
	c := startWithHTTP(t, "tray", func(*Node) {}, longLease)
	own, foreign := &trays{t: t, root: t.TempDir()}, &trays{t: t, root: t.TempDir()}
	early, late := filepath.Join(own.root, "early"), filepath.Join(own.root, "late")
	c.must(nil, os.Symlink(foreign.root, early))
	c.must(nil, os.Symlink(own.root, late))
	grant := func(dir string) {
		c.must(c.admin.EditGrants(t.Context(), "billing", apitypes.GrantsEdit{Add: []string{"directory:" + dir}}))
	}
	grant(own.root)
	foreignItems := slices.Concat(foreign.put("a", 1), foreign.put("b", 1))
	c.must(c.admin.Deploy(t.Context(), api.DeployRequest{Source: fmt.Sprintf(`
application: billing
receive_locations:
  early: {adapter: tray, endpoint: {root: %[1]q, directory: %[1]q, name: a}, schedule: {every: 100ms}, to: [out]}
  late: {adapter: tray, endpoint: {root: %[2]q, directory: %[2]q, name: b}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {adapter: tray, endpoint: {root: %[3]q, name: out}}
`, early, late, own.root)}))

	until(t, "the linked location fails", func() bool { return hasAlert(t, c.node, "billing.early", early+" leads to") })
	own.count = len(foreignItems)
	own.passes("b", "out") // its neighbors run
	until(t, "the item is settled", func() bool {
		left, _ := filepath.Glob(filepath.Join(own.root, "b-*"))
		return len(left) == 0
	})
	if opened := foreign.lines("opened"); len(opened) > 0 {
		t.Errorf("%q opened in the foreign directory", opened)
	}

	c.must(nil, os.Symlink(foreign.root, late+".new"))
	c.must(nil, os.Rename(late+".new", late))
	until(t, "the open location fails", func() bool { return hasAlert(t, c.node, "billing.late", late+" leads to") })
	if arrived := own.lines("out"); len(arrived) != 1 {
		t.Fatalf("%q arrived, want only the application's own item", arrived)
	}

	grant(foreign.root)
	until(t, "a grant of the target resumes both", func() bool { return len(own.lines("out")) == 1+len(foreignItems) })
}
