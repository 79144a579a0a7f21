package devmode

import (
	"debug/buildinfo"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
)

// Debugging returns the node's setting for debugging an adapter in dirs, or none if adapter is empty.
// It prints each process to out, which must be safe for concurrent use.
func Debugging(adapter string, dirs []string, out Printer) (processes.Debug, error) {
	if file := handler.Prefix + adapter; adapter != "" && !hasProgram(dirs, file) {
		return processes.Debug{}, fmt.Errorf("cannot debug %s: %s not found in %s; check the name, or build it first", adapter, file, strings.Join(dirs, ", "))
	}
	started := func(p processes.Debuggee) {
		hint := ""
		if _, err := buildinfo.ReadFile(p.Path); err == nil { // Delve debugs only Go programs
			hint = fmt.Sprintf("; run `dlv attach %d`", p.PID)
		}
		out.printf(Debug, "%s %s of host %s: pid %d%s", adapter, p.Runs, appname.Local(p.Host), p.PID, hint)
	}
	return processes.Debug{Adapter: adapter, Started: started}, nil
}
