package bindings

import (
	"strings"
	"testing"
)

func TestLocalPathsAreForOneSystem(t *testing.T) {
	const unixKeys, windowsKeys = "/etc/fairlead/known_hosts", `C:\ProgramData\fairlead\known_hosts`
	for _, c := range []struct {
		drives              map[string]string
		archive, knownHosts string
	}{
		{nil, `D:\archive`, windowsKeys},
		{map[string]string{"D": `\\files\edi`}, `\\files\edi\archive`, windowsKeys},
		{map[string]string{"E": "/srv/edi"}, "/mnt/d/archive", unixKeys},
	} {
		_, d := imported(t, Options{Drives: c.drives}, estate(t))
		archive, knownHosts := d.SendPorts["archive-orders"].Endpoint["directory"], d.SendPorts["partner"].Endpoint["known_hosts"]
		if archive != c.archive || knownHosts != c.knownHosts {
			t.Errorf("drives %v: got %v and %v, want %s and %s", c.drives, archive, knownHosts, c.archive, c.knownHosts)
		}
	}
}

func TestRelativeFoldersMatchTheOtherPaths(t *testing.T) {
	f := importFlow(t, nil, strings.Replace(receivePort("in", "", ""), "/in/in/", `D:\in\`, 1), strings.Replace(sendPort("out", fromIn, ""), "/out/out/", `..\out\`, 1))
	f.lacks("out", "not an absolute path")
	if got := f.SendPorts["out"].Endpoint["directory"]; got != `C:\out` {
		t.Errorf("got %v", got)
	}
}
