package intake

// pollLimit limits the new items picked up after one listing. Items whose delivery has already
// started do not count, because they must continue anyway. Nor do items that previously failed
// to read, which would otherwise use up the limit on every listing.
type pollLimit struct {
	items, begun int
	bytes, taken int64
	// closed keeps smaller items from overtaking one that did not fit.
	closed bool
}

// take reports whether another item may be picked up, and counts it if so.
func (r *pollLimit) take(size int64) bool {
	size = max(size, 0) // negative: unknown
	tooMany := r.items > 0 && r.begun >= r.items
	tooLarge := r.bytes > 0 && r.begun > 0 && r.taken+size > r.bytes
	if r.closed || tooMany || tooLarge {
		return false
	}
	r.begun++
	r.taken += size
	return true
}
