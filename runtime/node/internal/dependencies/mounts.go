package dependencies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/internal/reach"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// MountsEvery is the interval at which to call [Mounts.Check].
	MountsEvery = 5 * time.Second
	// maxMisses is the number of consecutive checks after which a mount has failed. It allows for a slow
	// share, a remount, and a mount that comes late at boot.
	maxMisses    = 6
	mountTimeout = maxMisses * MountsEvery
)

var errNoResponse = fmt.Errorf("no response within %v", mountTimeout)

// Mounts checks the mounts under the directories of endpoints, on Linux. Unlike a declared dependency,
// a failure stops no host: it counts as an unreachable partner. Only Probe is safe for concurrent use.
type Mounts struct {
	checker          *checker
	mountinfo, fstab string
	misses           map[mount]int
	// located has the mounts as of the latest check.
	located atomic.Pointer[map[reach.Endpoint]mount]
}

// mount is the share that a directory is on, or the file system that it should be on.
type mount struct {
	point   string
	missing bool
	// trigger is the directory, if an automounter has yet to mount it.
	trigger string
}

// NewMounts returns a Mounts that has checked nothing. Call Close when done.
func NewMounts() *Mounts {
	m := &Mounts{checker: newChecker("", nil), mountinfo: mounttable.Path, fstab: mounttable.Fstab}
	m.located.Store(&map[reach.Endpoint]mount{})
	m.checker.run = func(_ context.Context, d config.Dependency) error {
		_, err := isMounted(d.Mount)
		return err
	}
	return m
}

// Close waits briefly for the running checks.
func (m *Mounts) Close() { m.checker.close() }

// Check returns the problem of each endpoint whose mount has failed. It takes at most MountsEvery.
func (m *Mounts) Check(ctx context.Context, directories map[reach.Endpoint]string) map[reach.Endpoint]string {
	located := m.locate(directories)
	m.located.Store(&located)

	ctx, cancel := context.WithTimeout(ctx, MountsEvery)
	defer cancel()
	results := map[mount]*error{}
	var checks sync.WaitGroup
	for _, at := range located {
		if results[at] == nil {
			result := new(error)
			results[at] = result
			checks.Go(func() { *result = m.check(ctx, at) })
		}
	}
	checks.Wait()

	misses := map[mount]int{}
	problems := map[reach.Endpoint]string{}
	for e, at := range located {
		if *results[at] != nil {
			misses[at] = m.misses[at] + 1
		}
		if misses[at] >= maxMisses {
			problems[e] = fmt.Sprintf("cannot use %s: %v", at.point, *results[at])
		}
	}
	m.misses = misses
	return problems
}

// Probe checks an endpoint's mount now. applies is false if its directory is not on a share.
func (m *Mounts) Probe(ctx context.Context, e reach.Endpoint) (applies bool, err error) {
	at, ok := (*m.located.Load())[e]
	if !ok || at.trigger != "" {
		return false, nil
	}
	return true, m.check(ctx, at)
}

// locate omits the directories on local disks. It touches no share.
func (m *Mounts) locate(directories map[reach.Endpoint]string) map[reach.Endpoint]mount {
	located := map[reach.Endpoint]mount{}
	if len(directories) == 0 {
		return located
	}
	table, err := mounttable.Read(m.mountinfo)
	if err != nil {
		return located // not Linux
	}
	configured := mounttable.Configured(m.fstab)
	for e, dir := range directories {
		dir = table.Resolve(dir)
		at := table.At(dir)
		switch wanted := mounttable.Innermost(dir, configured); {
		case len(wanted) > len(cmp.Or(at.Point, "/")):
			located[e] = mount{point: wanted, missing: true}
		case at.IsShare():
			located[e] = mount{point: at.Point}
		case at.Type == "autofs":
			located[e] = mount{point: at.Point, trigger: dir}
		}
	}
	return located
}

func (m *Mounts) check(ctx context.Context, at mount) error {
	if at.missing {
		return errNotMounted
	}
	err := m.checker.check(ctx, config.Dependency{Mount: cmp.Or(at.trigger, at.point), Timeout: sdk.Duration(mountTimeout)})
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission), errors.Is(err, errors.ErrUnsupported):
		return nil // the file system has responded
	case errors.Is(err, context.DeadlineExceeded):
		return errNoResponse
	}
	return err
}
