package content

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/recordid"
)

func TestOnlyANewerVersionFromTheSourceSupersedes(t *testing.T) {
	l := config.ReceiveLocation{Adapter: "file"}
	record := recordid.Of("a.csv")
	a := record.String()
	for name, test := range map[string]struct {
		other api.Message
		want  bool
	}{
		"newer":              {api.Message{ID: "3", VersionOf: a}, true},
		"from release 0.7.0": {api.Message{ID: "3", ReceivedContext: map[string]string{"file.path": "a.csv", "file.size": "1"}}, true},
		"not a file's path":  {api.Message{ID: "3", ReceivedContext: map[string]string{"file.path": "a.csv"}}, false},
		"older":              {api.Message{ID: "1", VersionOf: a}, false},
		"another record":     {api.Message{ID: "3", VersionOf: "b"}, false},
		"copy":               {api.Message{ID: "3", VersionOf: a, Key: "resend:3"}, false},
		"discarded":          {api.Message{ID: "3", VersionOf: a, State: api.MessageDiscarded}, false},
		"batch":              {api.Message{ID: "3", VersionOf: a, Batch: "b"}, false},
		"older, corrected":   {api.Message{ID: "3", VersionOf: a, Key: "resend:3", Context: map[string]string{"fairlead.replaces": "1"}}, false},
	} {
		c := &candidate{version: versionOf(&api.Message{ID: "2", VersionOf: a}, l)}
		newest := newestVersions{record: {}}
		newest.offer(&test.other, l)
		if warns := newest.mark([]*candidate{c}); warns != test.want || (c.SupersededBy == "3") != test.want {
			t.Errorf("%s: superseded by %q, with a warning: %t", name, c.SupersededBy, warns)
		}
	}
}
