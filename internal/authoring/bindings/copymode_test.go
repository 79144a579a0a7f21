package bindings

import (
	"strings"
	"testing"
)

func TestCopyModeDecidesWhatHappensToExistingFiles(t *testing.T) {
	for _, c := range []struct {
		mode       string
		ifExists   any
		latestOnly any
		noted      bool
	}{
		{mode: "0", ifExists: "append"},
		{mode: "1", ifExists: "fail"},
		{mode: "2", ifExists: "replace", latestOnly: true},
		{mode: "", ifExists: "fail"},
		{mode: "7", ifExists: "fail", noted: true},
	} {
		xml := strings.NewReplacer(`vt="19">1<`, `vt="19">`+c.mode+"<", "%MessageID%", "fixed").Replace(master)
		made, d := imported(t, Options{}, File{"bindings.xml", []byte(xml)})
		got := d.SendPorts["out"].Endpoint
		if got["if_exists"] != c.ifExists || got["latest_only"] != c.latestOnly {
			t.Errorf("CopyMode %q: got %v, want if_exists %v and latest_only %v", c.mode, got, c.ifExists, c.latestOnly)
		}
		if noted := strings.Contains(made.Deployment, "CopyMode"); noted != c.noted {
			t.Errorf("CopyMode %q: noted is %v, want %v\n%s", c.mode, noted, c.noted, made.Deployment)
		}
	}
}
