package main

import (
	"os"
	"sync"
)

// openDir is an open directory. Paths opened through it cannot escape it.
type openDir struct {
	*os.Root
	// shared is nil if the directory is open for a single send.
	shared *sharedDirectory
}

// Close ends one use of the directory.
func (o *openDir) Close() error {
	if o.shared != nil {
		return o.shared.leave(o.Root)
	}
	return o.Root.Close()
}

// sharedDirectory opens a directory once for all concurrent sends. The directory is closed after
// the last of them, because an open directory would keep its file system from being unmounted. The
// zero value is ready.
type sharedDirectory struct {
	mu    sync.Mutex
	root  *os.Root // nil if not open
	info  os.FileInfo
	users map[*os.Root]int // includes roots that have been replaced
}

// open returns the directory that path currently refers to. It calls openRoot unless that one is
// open already, which also shows that its file system is still mounted.
func (s *sharedDirectory) open(path string, openRoot func(string) (*os.Root, error)) (*openDir, error) {
	now, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.root == nil || !os.SameFile(s.info, now) {
		root, err := openRoot(path)
		if err != nil {
			return nil, err
		}
		info, err := root.Stat(".") // path may have changed since the stat above
		if err != nil {
			_ = root.Close()
			return nil, err
		}
		s.root, s.info = root, info
	}
	if s.users == nil {
		s.users = map[*os.Root]int{}
	}
	s.users[s.root]++
	return &openDir{s.root, s}, nil
}

func (s *sharedDirectory) leave(root *os.Root) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users[root]--; s.users[root] > 0 {
		return nil
	}
	delete(s.users, root)
	if s.root == root {
		s.root = nil
	}
	return root.Close()
}
