package files

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"
)

// doneHistory remembers the file versions that each done file has released. That identifies a later
// upload whose modification time is preserved, coarse or unknown. Only listings use it, and they do
// not overlap.
type doneHistory struct {
	// current is from the listing in progress, and previous from the last successful one.
	current, previous map[string]*doneUse
}

// listed keeps the history of an entry that still exists, and reports whether it is a done file
// that awaits retirement.
func (h *doneHistory) listed(name string) bool {
	u := cmp.Or(h.current[name], h.previous[name])
	if u == nil {
		return false
	}
	h.current[name] = u
	return u.awaitsRetirement()
}

// useOf returns the history of this version of a done file.
func (h *doneHistory) useOf(done listed) *doneUse {
	u := h.current[done.name]
	known := u != nil && u.done.stamp == done.stamp && u.done.sameVersion(done)
	if !known || u.retired.Load() {
		u = &doneUse{done: done, released: map[string]*releasedVersion{}}
		h.current[done.name] = u
	}
	return u
}

// endListing forgets the done files that the listing did not have.
func (h *doneHistory) endListing() {
	*h = doneHistory{current: map[string]*doneUse{}, previous: h.current}
}

// doneUse is the history of one version of a done file.
type doneUse struct {
	done listed
	// retired means that the done file has been deleted or renamed, and stuck that it cannot be.
	retired, stuck atomic.Bool

	mu       sync.Mutex
	released map[string]*releasedVersion // by listed path
}

// releasedVersion is the version of a data file that a done file belongs to.
type releasedVersion struct {
	file  listed
	since time.Time
	// Until it is stable, the version may predate the done file, because listings are not atomic.
	stable bool
	// taken means that this process has claimed or removed the file.
	taken bool
}

// observe records a listed file that is not newer than the done file. It returns how long the file
// has been unchanged, and whether it replaces the version that the done file belongs to.
func (u *doneUse) observe(l listed, now time.Time, stableFor time.Duration) (age time.Duration, replaced bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if v := u.released[l.at]; v != nil {
		sameBytes := l.size == v.file.size && l.tag == v.file.tag
		timeWasCached := sameBytes && l.modified.After(v.file.modified)
		vagueTime := l.coarse || l.modified.IsZero()
		switch {
		case v.taken:
			return now.Sub(v.since), !l.sameVersion(v.file)
		case sameBytes && sameMoment(v.file.modified, l.modified):
			v.stable = now.Sub(v.since) >= stableFor
			return now.Sub(v.since), false
		case v.stable && !timeWasCached, vagueTime && l.size < v.file.size:
			return 0, true
		}
	}
	u.released[l.at] = &releasedVersion{file: l, since: now}
	return 0, false
}

func (u *doneUse) take(l listed) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.released[l.at] = &releasedVersion{file: l, taken: true}
}

// taken returns the names of the taken files, by listed path.
func (u *doneUse) taken() map[string]string {
	u.mu.Lock()
	defer u.mu.Unlock()
	names := map[string]string{}
	for at, v := range u.released {
		if v.taken {
			names[at] = v.file.name
		}
	}
	return names
}

func (u *doneUse) awaitsRetirement() bool {
	return !u.retired.Load() && !u.stuck.Load() && len(u.taken()) > 0
}
