package bindings

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func importFolders(t *testing.T, parts ...string) flow {
	t.Helper()
	file := config.AdapterFacts{
		ReceiveSchema: []byte(`{"x-fairlead-context": ["file.name", "file.size"], "x-fairlead-reads": {"files": true, "directory": "directory", "pattern": "pattern"}}`),
		SendSchema:    []byte(`{"x-fairlead-writes": {"directory": "directory", "name": "name"}}`),
		Source:        func(map[string]any) string { return "" },
		Steps:         []config.StepFacts{{Name: "filter", Schema: []byte(`{}`)}, {Name: "set", Schema: []byte(`{}`)}},
	}
	return new(artifacts).application(t, Checks{Adapters: map[string]config.AdapterFacts{"file": file}}, exportOf(parts...))
}

func locationAt(name, address string) string {
	return strings.Replace(receivePort(name, "", ""), "/in/"+name+"/*", address, 1)
}

func spare(location string) string {
	return strings.Replace(location, "<Enable>true", "<Enable>false", 1)
}

func TestSourcesAreCheckedAsIfEnabled(t *testing.T) {
	all, invoices := locationAt("a", "/in/*.xml"), locationAt("b", "/in/inv*")
	p, q := sendPort("p", from("a"), ""), sendPort("q", from("b"), "")
	for name, c := range map[string]struct {
		parts []string
		ready string
	}{
		"blocked rival":        {[]string{all, invoices, p, withAdapter(q, "SAP")}, ""},
		"identical rival":      {[]string{all, locationAt("b", "/in/*.xml"), p, q}, ""},
		"spare rival":          {[]string{all, spare(invoices), p, q}, "a"},
		"two spares":           {[]string{spare(all), spare(invoices), p, q}, ""},
		"lone spare":           {[]string{spare(all), p}, "a"},
		"spare in a loop":      {[]string{spare(locationAt("a", "/out/p/*.xml")), p}, ""},
		"loop through a spare": {[]string{locationAt("a", "/out/q/*.xml"), spare(locationAt("b", "/out/p/*.xml")), p, q}, "a"},
	} {
		t.Run(name, func(t *testing.T) { importFolders(t, c.parts...).ready(c.ready) })
	}
}

func TestOverlapNamesTheOtherLocation(t *testing.T) {
	f := importFolders(t, locationAt("a", "/in/*.xml"), locationAt("b", "/in/inv*.xml"), sendPort("p", "BTS.ReceivePortName exists", ""))
	f.lacks("a", "location b")
	f.lacks("b", "location a")
}

func TestPartialOverlapOnlyWarns(t *testing.T) {
	f := importFolders(t, locationAt("a", "/in/*ORDERS*.xml"), locationAt("b", "/in/*INVOIC*.xml"), sendPort("p", "BTS.ReceivePortName exists", ""))
	f.ready("a b")
	for _, each := range f.Flows {
		if strings.Count(fmt.Sprint(each.Warnings), "reads the same items") != 1 {
			t.Errorf("%s has the warnings %q; want one about the overlap", each.Name, each.Warnings)
		}
	}
}

func TestGuardCausesNoWarning(t *testing.T) {
	f := importFolders(t, receivePort("a", "", transforms("Acme.Missing")), sendPort("p", from("a"), transforms("Acme.Missing")))
	if !strings.Contains(f.Result.Deployment, "guard:") {
		t.Fatalf("no guard in %s", f.Result.Deployment)
	}
	f.warns("sets the property", false)
}
