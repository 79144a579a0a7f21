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
	// syncTrials are small writes, as the ledger makes them, each followed by a sync.
	syncTrials = 20
	// leastFree is what the ledger, the spool and the history should find.
	leastFree = 1 << 30
)

// Disk measures how quickly the data directory's disk keeps what is written, and looks at the
// free space. A sync that takes longer than limit delays the renewal of leases.
func Disk(dir string, limit time.Duration) []Finding {
	took, err := syncTimes(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return []Finding{{"data directory", Warning, dir + " does not exist", "the node makes it at its first start, if its user may"}}
	case err != nil:
		return []Finding{{"data directory", Wrong, err.Error(), "make " + dir + " writable for the user of the service; run this command as that user"}}
	}
	median, most := took[len(took)/2], took[len(took)-1]
	f := Finding{About: "disk", State: Fine, Text: fmt.Sprintf("keeps a small write after %v, at most %v", median.Round(10*time.Microsecond), most.Round(10*time.Microsecond))}
	switch {
	case median > limit:
		f.State, f.Remedy = Wrong, fmt.Sprintf("leases need less than %v: put node.data_dir on a local disk, or choose cluster.profile: wan on all nodes", limit)
	case most > limit:
		f.State, f.Remedy = Warning, fmt.Sprintf("more than %v now and then may cost a lease: look what else writes to this disk", limit)
	}
	findings := []Finding{f}
	if free, _, ok := datadir.Space(dir); ok {
		space := Finding{About: "free space", State: Fine, Text: fmt.Sprintf("%.1f GiB in %s", float64(free)/(1<<30), dir)}
		if free < leastFree {
			space.State, space.Remedy = Wrong, "make room: without it nothing is taken from any source"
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
