package main

import (
	"slices"
	"strings"
)

// A listing has no end marker. If a proxy or firewall closes the data connection early, the server
// still confirms the transfer, and the rest of the directory appears to be gone.

// listExpecting is like listBoth, but lists again if the result lacks one of the expected names, or
// if expected is nil. It returns the longer listing.
func (s *session) listExpecting(dir string, expected []string) (entries []entry, below []string, err error) {
	entries, below, err = s.listBoth(dir)
	missing := func(name string) bool {
		return !slices.Contains(below, name) && !slices.ContainsFunc(entries, func(e entry) bool { return e.name == name })
	}
	if err != nil || expected != nil && !slices.ContainsFunc(expected, missing) {
		return entries, below, err
	}
	links := s.links
	again, belowAgain, err := s.listBoth(dir)
	if err == nil && len(again)+len(belowAgain) < len(entries)+len(below) {
		s.links = links
		return entries, below, nil
	}
	return again, belowAgain, err
}

// listDirectory lists a directory. A location expects the last file and subdirectory of its
// previous listing, because a truncated listing loses those first.
func (l *link) listDirectory(dir string) (entries []entry, below []string, err error) {
	if !l.receives() {
		return l.c.listBoth(l.c.absolute(dir))
	}
	cache := l.server.times.of(dir)
	cache.mu.Lock()
	tail := cache.tail
	cache.mu.Unlock()
	if entries, below, err = l.c.listExpecting(l.c.absolute(dir), tail); err != nil {
		return entries, below, err
	}
	tail = []string{}
	if len(entries) > 0 {
		tail = append(tail, strings.Clone(entries[len(entries)-1].name)) // do not retain the listing's text
	}
	if len(below) > 0 {
		tail = append(tail, strings.Clone(below[len(below)-1]))
	}
	cache.mu.Lock()
	defer cache.mu.Unlock()
	cache.tail = tail
	return entries, below, nil
}
