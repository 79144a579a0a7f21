package tracking

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"
)

// contents tracks the existing copies. The store's mutex guards it.
type contents struct {
	copies map[string]copyInfo // by file name
	// A resend needs the originals, so outputs get only the space that those leave.
	originals, outputs tier
	budget             int64
	nextID             uint64
}

// tier is a set of copies that are evicted oldest first.
type tier struct {
	order   []orderEntry // oldest first; may include deleted and replaced copies
	bytes   int64        // of finished copies
	writing int64        // bytes of unfinished copies
}

// copyInfo holds a copy's disk usage, its time in nanoseconds, and a unique ID.
type copyInfo struct {
	bytes, at int64
	id        uint64
	tier      *tier
	owner     string // from an output's owner file
}

type orderEntry struct {
	name string
	id   uint64
}

func (c *contents) bytes() int64 { return c.originals.bytes + c.outputs.bytes }

func (c *contents) put(t *tier, name string, bytes, at int64) {
	c.forget(name)
	c.nextID++
	c.copies[name] = copyInfo{bytes: bytes, at: at, id: c.nextID, tier: t}
	t.bytes += bytes
	t.order = append(t.order, orderEntry{name, c.nextID})
	if len(t.order) > 2*len(c.copies)+typicalProperties { // the same parts were written repeatedly
		t.order = slices.DeleteFunc(t.order, c.isStale)
	}
}

// setOwner reports whether the copy exists.
func (c *contents) setOwner(name, owner string) bool {
	info, exists := c.copies[name]
	if exists {
		info.owner = owner
		c.copies[name] = info
	}
	return exists
}

// forget removes a copy from the index, and reports whether it existed.
func (c *contents) forget(name string) bool {
	info, exists := c.copies[name]
	if exists {
		info.tier.bytes -= info.bytes
		delete(c.copies, name)
	}
	return exists
}

func (c *contents) isStale(e orderEntry) bool { return c.copies[e.name].id != e.id }

// oldest returns the name and time of a tier's oldest copy, or zero values if it is empty.
func (c *contents) oldest(t *tier) (name string, at time.Time) {
	for len(t.order) > 0 && c.isStale(t.order[0]) {
		t.order = t.order[1:]
	}
	if len(t.order) == 0 {
		return "", time.Time{}
	}
	name = t.order[0].name
	return name, time.Unix(0, c.copies[name].at).UTC()
}

// loadContent indexes the copies left by earlier processes and removes unfinished ones.
func (s *Store) loadContent() error {
	s.content = contents{copies: make(map[string]copyInfo), budget: s.cfg.MaxBytes / 2}
	entries, err := os.ReadDir(s.contentPath(""))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	c := &s.content
	byName := func(e fs.DirEntry, name string) int { return strings.Compare(e.Name(), name) }
	for _, e := range entries {
		info, err := e.Info()
		switch {
		case err != nil || !info.Mode().IsRegular():
		case strings.HasSuffix(e.Name(), unfinished):
			s.removeContent(e.Name())
		case strings.HasSuffix(e.Name(), ownerSuffix): // it sorts after its copy
			hash, owner, _ := strings.Cut(strings.TrimSuffix(e.Name(), ownerSuffix), contentSuffix+".")
			if !c.setOwner(hash+contentSuffix, owner) {
				s.removeContent(e.Name())
			}
		case strings.HasSuffix(e.Name(), contentSuffix):
			t := &c.outputs
			if _, hasManifest := slices.BinarySearchFunc(entries, manifestName(e.Name()), byName); hasManifest {
				t = &c.originals
			}
			c.put(t, e.Name(), onDisk(info.Size()), info.ModTime().UnixNano())
		}
	}
	byAge := func(a, b orderEntry) int { return cmp.Compare(c.copies[a.name].at, c.copies[b.name].at) }
	slices.SortFunc(c.originals.order, byAge)
	slices.SortFunc(c.outputs.order, byAge)
	return nil
}

// checkRoomLocked returns an error unless eviction can make room for a copy.
func (s *Store) checkRoomLocked(t *tier, bytes int64) error {
	c := &s.content
	switch {
	case bytes > c.budget:
		return ErrTooLarge
	case t == &c.outputs && bytes > c.budget-c.originals.bytes:
		s.noteEvictedLocked(&s.coverage.Outputs, s.cfg.Now())
		return errFullOfOriginals
	}
	return nil
}

// evictContentLocked deletes copies until they fit their budget.
func (s *Store) evictContentLocked() {
	c := &s.content
	for c.bytes() > c.budget {
		t, record := &c.outputs, &s.coverage.Outputs
		if t.bytes == 0 {
			t, record = &c.originals, &s.coverage.Originals
		}
		name, at := c.oldest(t)
		s.dropContentLocked(name)
		s.noteEvictedLocked(record, at)
	}
}

// expireContentLocked deletes the copies that are older than before.
func (s *Store) expireContentLocked(t *tier, before time.Time) {
	for {
		name, at := s.content.oldest(t)
		if name == "" || !at.Before(before) {
			return
		}
		s.dropContentLocked(name)
	}
}

// dropContentLocked deletes a copy together with its manifest, which promises that it can be resent.
func (s *Store) dropContentLocked(name string) {
	owner := s.content.copies[name].owner
	for _, file := range []string{manifestName(name), name} {
		if s.content.forget(file) {
			s.removeContent(file)
		}
	}
	if owner != "" {
		s.removeContent(ownerName(name, owner))
	}
}
