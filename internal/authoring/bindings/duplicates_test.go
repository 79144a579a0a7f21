package bindings

import (
	"strings"
	"testing"
)

func TestRepeatedDefinitions(t *testing.T) {
	const filter = "BTS.ReceivePortName == In"
	first := exportOf(receivePort("In", "", ""), sendPort("Out", filter, ""), sendPort("Member", "", ""),
		`<DistributionList Name="All"><SendPorts><SendPortRef Name="Member"/></SendPorts><Filter>`+filterXML(filter)+`</Filter></DistributionList>`)
	edited := func(from, to string) File {
		return File{"second.xml", []byte(strings.ReplaceAll(string(first.Data), from, to))}
	}
	_, want := imported(t, Options{}, first)
	_, got := imported(t, Options{}, first, edited("><", ">\r\n  <"))
	if len(got.SendPorts) != 2 || len(got.ReceiveLocations) != 1 || len(got.Routes) != len(want.Routes) {
		t.Errorf("got %d ports, %d locations and %d routes; want 2, 1 and %d", len(got.SendPorts), len(got.ReceiveLocations), len(got.Routes), len(want.Routes))
	}
	for problem, second := range map[string]File{
		"send port Out differs in <Address>":           edited("/out/Out", "/secret"),
		"send port OUT differs in <SendPort>":          edited(`"Out"`, `"OUT"`),
		"receive port In differs in <Address>":         edited("/in/In", "/secret"),
		"send port group All differs in <SendPortRef>": edited(`Ref Name="Member"`, `Ref Name="Out"`),
	} {
		_, err := Read([]File{first, second})
		if err == nil || !strings.Contains(err.Error(), problem+" from its definition at b.xml:") || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v, want %q without the values", err, problem)
		}
	}
}
