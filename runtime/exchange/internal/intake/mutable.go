package intake

// Released forgets a mutable item that its source has settled, so that its key is new again.
func (m *Machine) Released(key string) {
	m.SetFate(key, nil, false)
	delete(m.reads, key)
	if s := m.Listing; s.hasKey(key) {
		if s.released == nil {
			s.released = map[string]bool{}
		}
		s.released[key] = true
	}
}

// isTaken reports whether a mutable item of the current listing is already being handled. It must not
// be queued twice, because no fate remains to stop the second delivery.
func (m *Machine) isTaken(key string) bool {
	return m.Listing.released[key] || m.flights.has(key) || m.Store.queued[key]
}

// hasLeft reports whether an item was settled although the source's confirmation was lost. Stored
// content would be mistaken for that of the next item with the key.
func (t *fateTable) hasLeft(key string) bool {
	k := t.byKey[key]
	return k != nil && k.left && !t.cfg.Store.Has(key)
}
