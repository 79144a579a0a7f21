package stepconfig

import (
	"reflect"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestApplicationsKeepTheirOwnFilesAndIDs(t *testing.T) {
	steps := []config.Step{{Step: "xslt", Files: []string{"map.xsl"}}}
	filesOf := func(name string) map[string][]byte { return map[string][]byte{"map.xsl": []byte(name)} }
	var all []*config.Deployment
	for _, name := range []string{"hr", "billing"} {
		d := config.Deployment{Application: name, SendPorts: map[string]config.SendPort{"out": {Steps: steps}}, Files: filesOf(name)}
		all = append(all, d.Qualified())
	}
	u := config.Union(all)
	for name, port := range u.SendPorts {
		own := filesOf(appname.Of(name))
		if built, err := Build(port.Steps, Env{Files: u.Files}); err != nil || !reflect.DeepEqual(built[0].Files, own) {
			t.Errorf("%s: got %+v, %v, want its own file under the path that it lists", name, built, err)
		}
		if ID(port.Steps, u.Files) != ID(steps, own) {
			t.Errorf("%s: moving the steps to another application changes their ID", name)
		}
	}
}
