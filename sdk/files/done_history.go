package files

import (
	"cmp"
	"slices"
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
	// held and heldBefore have the held files of those two listings, by name.
	held, heldBefore map[string]listed
	// alone and aloneBefore have their done files that have no data file, by name.
	alone, aloneBefore map[string]bool
}

// isLeftover reports whether a done file belongs to an earlier upload than these files: it was
// listed without them, and they did not follow it promptly.
func (h *doneHistory) isLeftover(done listed, files []listed) bool {
	isLate := func(l listed) bool { return l.modified.Sub(done.modified) > longWait }
	return h.aloneBefore[done.name] && slices.ContainsFunc(files, isLate)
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

// useOf returns the history of this version of a done file. kept means that it is never retired.
func (h *doneHistory) useOf(done listed, kept bool, times string) *doneUse {
	was := h.current[done.name]
	alike := was != nil && !was.retired.Load() && was.done.sameVersion(done)
	if alike && was.done.stamp == done.stamp {
		return was
	}
	if alike && !kept {
		done.changed = was.done.changed // a chmod must not release a file that would then be removed
	}
	u := &doneUse{done: done, times: times, released: map[string]*releasedVersion{}}
	h.current[done.name] = u
	return u
}

// hold records a held file and returns why it waits. An upload in progress needs no early alert.
func (h *doneHistory) hold(l listed) rejection {
	h.held[l.name] = l
	if was, known := h.heldBefore[l.name]; known && !was.sameVersion(l) {
		return reasonRewriting
	}
	return reasonStaleDone
}

func (h *doneHistory) wasHeld(name string) bool {
	_, held := h.heldBefore[name]
	return held
}

// endListing forgets the done files that the listing did not have.
func (h *doneHistory) endListing() {
	*h = doneHistory{
		current: map[string]*doneUse{}, previous: h.current,
		held: map[string]listed{}, heldBefore: h.held,
		alone: map[string]bool{}, aloneBefore: h.alone,
	}
}

// doneUse is the history of one version of a done file.
type doneUse struct {
	done  listed
	times string // done_file_time
	// retired means that the done file has been deleted or renamed, and stuck that it cannot be.
	retired, stuck atomic.Bool
	// leftOver means that a previous owner listed the done file with files that are gone now.
	leftOver atomic.Bool

	mu       sync.Mutex
	released map[string]*releasedVersion // by listed path
}

// lag returns how long after the done file was written a file was modified, or 0 if that is unknown.
func (u *doneUse) lag(l listed) time.Duration {
	written := u.done.modified
	if u.done.changed.After(written) {
		written = u.done.changed
	}
	switch {
	case written.IsZero(), u.times == doneTimeIgnore:
		return 0
	case u.done.coarse:
		return l.modified.Truncate(time.Minute).Sub(written)
	}
	return l.modified.Sub(written)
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

// observe records a listed file that the done file may release. It returns how long the file
// has been unchanged, and whether it replaces the version that the done file belongs to.
func (u *doneUse) observe(l listed, now time.Time, stableFor time.Duration) (age time.Duration, replaced bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if v := u.released[l.at]; v != nil {
		sameBytes := l.size == v.file.size && l.tag == v.file.tag
		timeWasCached := sameBytes && !l.trailing && l.modified.After(v.file.modified)
		vagueTime := l.coarse || l.modified.IsZero()
		truncated := l.size < v.file.size && (l.trailing || vagueTime)
		switch {
		case v.taken:
			return now.Sub(v.since), !l.sameVersion(v.file)
		case sameBytes && sameMoment(v.file.modified, l.modified):
			v.stable = now.Sub(v.since) >= stableFor
			return now.Sub(v.since), false
		case v.file.trailing && u.times != doneTimeCompare: // the done file came first, and the upload continues
		case v.stable && !timeWasCached, truncated:
			v.stable = true // the new version stays held when it outgrows the old one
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
	filesTaken := u.leftOver.Load() || len(u.taken()) > 0
	return filesTaken && !u.retired.Load() && !u.stuck.Load()
}

// isUsed reports whether the done file has released a file and still exists. Without a time, it could
// not be told from the next done file.
func (u *doneUse) isUsed() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	hadFiles := u.leftOver.Load() || len(u.released) > 0
	return hadFiles && !u.retired.Load() && !u.done.modified.IsZero()
}
