// Package mounttable reads the Linux mount table. It touches no mounted file system, so a share that
// hangs cannot block it.
package mounttable

import (
	"os"
	"path"
	"strings"
)

// Path is the mount table of this process; see proc_pid_mountinfo(5).
const Path = "/proc/self/mountinfo"

// Mount is a mounted file system.
type Mount struct{ ID, Point, Type string }

type entry struct {
	Mount
	parent, device, root string
}

var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Read returns the mounts in a table. It omits directories that are bound onto themselves: systemd
// does that for ReadWritePaths, whether or not a share is mounted there.
func Read(file string) ([]Mount, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var entries []entry
	byID := map[string]entry{}
	for line := range strings.Lines(string(text)) {
		place, system, _ := strings.Cut(line, " - ")
		if f := strings.Fields(place); len(f) >= 5 {
			kind, _, _ := strings.Cut(system, " ")
			e := entry{Mount{f[0], unescape.Replace(f[4]), kind}, f[1], f[2], unescape.Replace(f[3])}
			entries, byID[f[0]] = append(entries, e), e
		}
	}
	var mounts []Mount
	for _, e := range entries {
		parent := byID[e.parent]
		covered := path.Join(parent.root, strings.TrimPrefix(e.Point, parent.Point))
		if e.Point == "/" || e.device != parent.device || e.root != covered {
			mounts = append(mounts, e.Mount)
		}
	}
	return mounts, nil
}
