package settings

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestEditWarnings(t *testing.T) {
	email := map[string]string{"notify.smtp": "mail:25", "notify.to": "oncall@example.com"}
	hook := config.ClusterValues{"notify.url": `"${secret:hook}"`}
	for name, tt := range map[string]struct {
		file          map[string]string
		before, after config.ClusterValues
		want          string
	}{
		"a webhook displaces email": {email, nil, hook, "node files of node-a, which turns off notify.smtp, notify.to."},
		"email is set again":        {email, nil, config.ClusterValues{"notify.smtp": `"other:25"`, "notify.to": `["a@example.com"]`}, ""},
		"already displaced":         {email, hook, config.ClusterValues{"notify.url": `"${secret:other}"`}, ""},
		"back to the node file":     {email, hook, nil, ""},
		"the last destination":      {nil, hook, nil, "leaves node-a without a destination"},
		"the address stays":         {map[string]string{"sign_in.address": "https://a"}, nil, config.ClusterValues{"sign_in.issuer": `"https://b"`}, ""},
	} {
		before := storedSettings{values: tt.before, files: map[string]map[string]string{"node-a": tt.file}}
		got := strings.Join(editWarnings(before, tt.after), "\n")
		if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
