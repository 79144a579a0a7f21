// Package mounttable reads the Linux mount table. It touches no mounted file system, so a share that
// hangs cannot block it.
package mounttable

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"path"
	"slices"
	"strings"
)

// Path is the mount table of this process; see proc_pid_mountinfo(5).
const Path = "/proc/self/mountinfo"

// Fstab lists the file systems that are mounted at boot; see fstab(5).
const Fstab = "/etc/fstab"

// maxLine has room for an overlay that lists hundreds of layers.
const maxLine = 4 << 20

// Mount is a mounted file system.
type Mount struct{ ID, Point, Type string }

// Entry is a line of the table.
type Entry struct {
	Mount
	// Device is major:minor. Source and Options are those of the file system.
	Device, Source, Options string

	parent, root string
}

var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Parse returns all lines of a table, except malformed ones.
func Parse(table io.Reader) (entries Table) {
	lines := bufio.NewScanner(table)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		before, after, _ := strings.Cut(lines.Text(), " - ")
		place := strings.Fields(before)
		if len(place) < 5 {
			continue
		}
		kind, after, _ := strings.Cut(after, " ")
		source, options, _ := strings.Cut(after, " ")
		entries = append(entries, Entry{
			Mount:  Mount{ID: place[0], Point: unescape.Replace(place[4]), Type: kind},
			Device: place[2], Source: unescape.Replace(source), Options: options,
			parent: place[1], root: unescape.Replace(place[3]),
		})
	}
	return entries
}

// Read returns the mounts in a table. It omits directories that are bound onto themselves: systemd
// does that for ReadWritePaths, whether or not a share is mounted there.
func Read(file string) (Table, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	entries := Parse(bytes.NewReader(text))
	byID := map[string]Entry{}
	for _, e := range entries {
		byID[e.ID] = e
	}
	var mounts Table
	for _, e := range entries {
		parent := byID[e.parent]
		covered := path.Join(parent.root, strings.TrimPrefix(e.Point, parent.Point))
		if e.Point == "/" || e.Device != parent.Device || e.root != covered {
			mounts = append(mounts, e)
		}
	}
	return mounts, nil
}

// Configured returns the mount points in an fstab file, which need not exist. It omits noauto
// entries, which are allowed to be unmounted.
func Configured(file string) (points []string) {
	text, _ := os.ReadFile(file)
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		optional := len(fields) > 3 && slices.Contains(strings.Split(fields[3], ","), "noauto")
		if point := unescape.Replace(fields[1]); path.IsAbs(point) && !optional {
			points = append(points, path.Clean(point))
		}
	}
	return points
}
