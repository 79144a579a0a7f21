package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

const (
	// syncTrials is the number of small writes with fsync to time, like the ledger's.
	syncTrials = 20
	// minFree is the free space that the ledger, spool and history need.
	minFree = 1 << 30
)

// Disk measures the fsync latency and free space of the data directory's disk. An fsync that
// takes longer than limit delays lease renewals.
func Disk(dir string, limit time.Duration) []Finding {
	took, err := syncTimes(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return []Finding{{"data directory", Warning, dir + " does not exist", "the node creates it on first start, if its user has permission"}}
	case err != nil:
		return []Finding{{"data directory", Wrong, err.Error(), "make " + dir + " writable by the service user, and run this command as that user"}}
	}
	median, worst := took[len(took)/2], took[len(took)-1]
	f := Finding{About: "disk", State: Fine, Text: fmt.Sprintf("fsync latency: median %v, maximum %v", median.Round(10*time.Microsecond), worst.Round(10*time.Microsecond))}
	switch {
	case median > limit:
		f.State, f.Remedy = Wrong, fmt.Sprintf("leases need a latency below %v: put node.data_dir on a local disk, or run `fairlead cluster set profile=wan`", limit)
	case worst > limit:
		f.State, f.Remedy = Warning, fmt.Sprintf("latency spikes above %v can make the node lose its lease: check what else writes to this disk", limit)
	}
	findings := []Finding{f}
	if free, _, ok := datadir.Space(dir); ok {
		space := Finding{About: "free space", State: Fine, Text: fmt.Sprintf("%.1f GiB in %s", float64(free)/(1<<30), dir)}
		if free < minFree {
			space.State, space.Remedy = Wrong, "free up space; nothing can be received while the disk is full"
		}
		findings = append(findings, space)
	}
	return findings
}

func syncTimes(dir string) (took []time.Duration, err error) {
	f, err := os.CreateTemp(dir, "doctor-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	block := make([]byte, 4<<10)
	for range syncTrials {
		began := time.Now()
		if _, err := f.Write(block); err != nil {
			return nil, err
		}
		if err := f.Sync(); err != nil {
			return nil, err
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	return took, nil
}
