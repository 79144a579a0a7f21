package deployments

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestADraftIsConvertedToYAMLOnlyWhenItChanges(t *testing.T) {
	for name, source := range map[string]string{"app.json": `{"hosts": {"a": {"clustered": true}}}`, "app.toml": "[hosts.a]\nclustered = true\n"} {
		r := api.DraftRequest{Name: name, Source: source, Show: []string{"hosts", "a"}}
		d, err := new(Deployer).EditDraft(t.Context(), r)
		if err != nil || d.Name != name || d.Source != source || d.Entry != "clustered: true\n" || string(d.Content) != `{"hosts":{"a":{"clustered":true}}}` {
			t.Errorf("reading %s: got %+v, %v", name, d, err)
		}
		r.Changes = []api.DraftChange{{Path: []string{"hosts", "a", "group"}, Value: []byte(`"g"`)}}
		d, err = new(Deployer).EditDraft(t.Context(), r)
		if err != nil || d.Name != "app.yaml" || d.Source != "hosts:\n  a:\n    clustered: true\n    group: g\n" || d.EntryLine != 3 {
			t.Errorf("changing %s: got %+v, %v", name, d, err)
		}
	}
}

func TestASyntaxErrorInAnEntryHasTheLineWithinTheEntry(t *testing.T) {
	text := "clustered: true\ngroup: a: b\n"
	_, err := new(Deployer).EditDraft(t.Context(), api.DraftRequest{
		Source: "# 1\n# 2\nhosts: {}\n", Changes: []api.DraftChange{{Path: []string{"hosts", "a"}, YAML: &text}},
	})
	if err == nil || !strings.Contains(err.Error(), "entry:2:") {
		t.Errorf("got %v, want an error in line 2", err)
	}
}
