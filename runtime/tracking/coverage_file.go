package tracking

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

const (
	coverageFile = "coverage.json"
	// checksumField ends the file, with the checksum of all bytes before it. Version 0.7.0 ignores it,
	// and writes none.
	checksumField = `,"crc32c":`
)

func readCoverage(dir string) (c storedCoverage, err error) {
	path := filepath.Join(dir, coverageFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return c, err
	}
	fields, _, hasChecksum := bytes.Cut(data, []byte(checksumField))
	intact := !hasChecksum || bytes.Equal(data, withChecksum(fields))
	if !intact || json.Unmarshal(data, &c) != nil {
		return storedCoverage{}, fmt.Errorf("%s is %w", path, errDamaged)
	}
	return c, nil
}

// withChecksum completes a JSON object that lacks its closing brace.
func withChecksum(fields []byte) []byte {
	return fmt.Appendf(nil, "%s%s%d}", fields, checksumField, crc32.Checksum(fields, castagnoli))
}

// coverageChangedLocked has the syncer save the coverage.
func (s *Store) coverageChangedLocked() {
	s.unsaved = true
	notify(s.changed)
}

// saveCoverage replaces the file if it is out of date. After a failure, the next call tries again.
func (s *Store) saveCoverage() {
	s.mu.Lock()
	if !s.unsaved {
		s.mu.Unlock()
		return
	}
	s.unsaved = false
	data, err := json.Marshal(s.coverage)
	s.mu.Unlock()
	if err == nil {
		err = durable.Replace(filepath.Join(s.cfg.Dir, coverageFile), withChecksum(bytes.TrimSuffix(data, []byte("}"))))
	}
	if err != nil {
		s.unwritable(err)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.coverageChangedLocked()
	}
}
