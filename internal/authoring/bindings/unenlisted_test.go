package bindings

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestUnenlistedPortsGetNoMessages(t *testing.T) {
	file := exportOf(receivePort("in", "", ""), sendPort("a", fromIn, ""), sendPort("b", "", ""),
		`<DistributionList Name="group"><SendPorts><SendPortRef Name="a"/><SendPortRef Name="b"/></SendPorts><Filter>`+filterXML(fromIn)+`</Filter></DistributionList>`)
	for names, want := range map[string]string{"": "a b", "A": "b", "b": "a", "group": "a", "a b": ""} {
		r, _ := imported(t, Options{Unenlisted: strings.Fields(names)}, file)
		if f := r.Flows[0]; strings.Join(f.Ports, " ") != want || f.Ready != (want != "") || len(r.Warnings) > 0 {
			t.Errorf("without %q: %+v, warnings %q; want ports %q", names, f, r.Warnings, want)
		}
	}
	if r, _ := imported(t, Options{}, file); len(r.Warnings) != 1 {
		t.Errorf("warnings for ports of unknown state: %q", r.Warnings)
	}
}

func TestBracesAroundMacrosAreKept(t *testing.T) {
	f := importFlow(t, nil, receivePort("in", "", ""), webPort("out", "FILE", "/out/{%MessageID%}_{{%time%}}.xml", "", fromIn, ""))
	text, _ := f.SendPorts["out"].Endpoint["name"].(string)
	name, err := sdk.ParseTemplate(text)
	if err != nil {
		t.Fatal(err)
	}
	got, err := name.ExpandPath(&sdk.Message{ID: "7", Context: map[string]string{"fairlead.id": "7"}}, time.Time{})
	if err != nil || got != "{7}_{{000000}}.xml" {
		t.Errorf("%s expands to %q: %v", text, got, err)
	}
}
