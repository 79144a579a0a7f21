package pipeline

import (
	"fmt"
	"hash"
	"io"
)

// savepoint is the state of a stage before the first part of an input. If the input then fails, its
// parts cannot be trusted, and the stage continues as if the step had returned none.
type savepoint struct {
	digest hash.Hash
	split  bool
	counts Counts
	out    listSize
}

// save returns nil if a failure of the input fails the whole message anyway.
func (s *stage) save() *savepoint {
	cloner, ok := s.digest.(hash.Cloner)
	if !ok || !s.SkipBadParts {
		return nil
	}
	digest, err := cloner.Clone()
	if err != nil {
		return nil
	}
	return &savepoint{digest: digest, split: s.split, counts: s.counts, out: s.out.listSize}
}

// rollBack leaves the files of large parts in the spool, where they still count toward the limit.
func (s *stage) rollBack(to *savepoint) error {
	s.digest, s.split, s.counts = to.digest, to.split, to.counts
	if err := s.out.truncate(to.out); err != nil {
		return fmt.Errorf("write to the spool: %w", err)
	}
	return nil
}

func (l *entryList) truncate(to listSize) error {
	if l.listSize = to; l.path == "" {
		clear(l.memory[to.count:])
		l.memory = l.memory[:to.count]
		return nil
	}
	if err := l.buffered.Flush(); err != nil {
		return err
	}
	if _, err := l.file.Seek(to.bytes, io.SeekStart); err != nil {
		return err
	}
	return l.file.Truncate(to.bytes)
}
