package cluster

import (
	"fmt"

	"github.com/prometheus/procfs"

	"github.com/fairlead-io/fairlead/internal/lib/procscan"
)

// processTable reads /proc. It skips processes that exit during the scan.
func processTable() ([]proc, error) {
	processes, err := procfs.AllProcs()
	if err != nil {
		return nil, fmt.Errorf("list /proc: %w", err)
	}
	var all []proc
	for _, p := range processes {
		stat, err := p.Stat()
		if err != nil || stat.State == "Z" {
			continue
		}
		if args, err := p.CmdLine(); err == nil {
			all = append(all, proc{pid: p.PID, parent: stat.PPID, args: args})
		}
	}
	return all, nil
}

// Alive reports whether the process exists and is not a zombie.
func Alive(pid int) bool { return procscan.Stat(pid).Alive() }
