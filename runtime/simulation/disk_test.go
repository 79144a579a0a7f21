package simulation

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// disk holds the data that survives a crash of its node: all completed writes.
type disk struct {
	mu   sync.Mutex
	logs []*raft.Log // the entry with index i is at i-1
	sums []uint32    // checksums of the entries as they were written
	file string      // the disk ID, as stored next to the log
	kv   map[string][]byte
	ints map[string]uint64
}

func newDisk() *disk { return &disk{kv: map[string][]byte{}, ints: map[string]uint64{}} }

// clone returns the disk for the next process. Later writes of the dead process do not reach
// the clone.
func (d *disk) clone() *disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &disk{logs: slices.Clone(d.logs), sums: slices.Clone(d.sums), file: d.file, kv: maps.Clone(d.kv), ints: maps.Clone(d.ints)}
}

// store gives a process access to its disk.
type store struct {
	p *process
	d *disk
}

var (
	_ raft.LogStore    = (*store)(nil)
	_ raft.StableStore = (*store)(nil)

	errNotFound = errors.New("not found") // raft compares this text
)

func (s *store) FirstIndex() (uint64, error) {
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	return uint64(min(len(s.d.logs), 1)), nil
}

func (s *store) LastIndex() (uint64, error) {
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	return uint64(len(s.d.logs)), nil
}

func (s *store) GetLog(index uint64, log *raft.Log) error {
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	if index == 0 || index > uint64(len(s.d.logs)) {
		return raft.ErrLogNotFound
	}
	*log = *s.d.logs[index-1]
	return nil
}

func (s *store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

func (s *store) StoreLogs(logs []*raft.Log) error {
	s.p.n.awaitWrite()
	alive := s.p.gate()
	if slow := s.p.n.diskDelay(); slow > 0 {
		time.Sleep(slow)
		alive = s.p.gate()
	}
	if !alive {
		return errDown // otherwise a dead process that is the only voter would commit
	}
	s.d.write(logs)
	if slices.ContainsFunc(logs, func(l *raft.Log) bool { return l.Type == raft.LogConfiguration }) {
		s.p.n.w.changed("%s stores %q as the voters", s.p.name, s.d.voters())
	}
	return nil
}

func (d *disk) write(logs []*raft.Log) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, l := range logs {
		d.logs = append(d.logs[:l.Index-1], l)
		d.sums = append(d.sums[:l.Index-1], sumOfEntry(l))
	}
}

// voters returns the voters of the newest configuration in the log, committed or not,
// because raft uses that one.
func (d *disk) voters() (ids []raft.ServerID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, l := range slices.Backward(d.logs) {
		if l.Type != raft.LogConfiguration {
			continue
		}
		for _, s := range raft.DecodeConfiguration(l.Data).Servers {
			if s.Suffrage == raft.Voter {
				ids = append(ids, s.ID)
			}
		}
		break
	}
	return ids
}

// DeleteRange is only called for the end of the log, because there are no snapshots.
func (s *store) DeleteRange(from, to uint64) error {
	s.p.gate()
	if err := s.d.cut(from, to); err != nil {
		return err
	}
	s.p.n.w.changed("%s takes back the entries from %d on; the voters are %q", s.p.name, from, s.d.voters())
	return nil
}

func (d *disk) cut(from, to uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if to != uint64(len(d.logs)) {
		return errors.New("not the end of the log")
	}
	d.logs, d.sums = slices.Clone(d.logs[:from-1]), slices.Clone(d.sums[:from-1])
	return nil
}

func (s *store) Set(key, value []byte) error {
	s.p.n.awaitWrite()
	s.p.gate()
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	s.d.kv[string(key)] = slices.Clone(value)
	return nil
}

func (s *store) Get(key []byte) ([]byte, error) {
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	v, ok := s.d.kv[string(key)]
	if !ok {
		return nil, errNotFound
	}
	return v, nil
}

func (s *store) SetUint64(key []byte, value uint64) error {
	s.p.n.awaitWrite()
	s.p.gate()
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	s.d.ints[string(key)] = value
	return nil
}

func (s *store) GetUint64(key []byte) (uint64, error) {
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	return s.d.ints[string(key)], nil
}
