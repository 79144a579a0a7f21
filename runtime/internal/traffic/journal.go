package traffic

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// A frame is a batch preceded by its length and its CRC-32.
	frameHeader = 8
	// journalSlack is how far the file may grow beyond twice its compacted size.
	journalSlack = 1 << 20
)

var errDamaged = errors.New("the file is truncated or damaged")

// journal is the state of the file, which has all counts followed by later changes. Appends are
// not synced, so that they do not compete with the ledger for the disk.
type journal struct {
	mu    sync.Mutex
	saved uint64 // the store's sequence number
	// room is the number of bytes that may be appended. At zero or less, the file is rewritten.
	room    int
	failing bool
}

// load merges the file's frames, up to the first damaged one.
func (s *Store) load() error {
	data, err := os.ReadFile(s.cfg.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { s.journal.saved = s.sequence }()
	writer := s.writer
	for len(data) > 0 {
		var batch *peerpb.TrafficBatch
		if batch, data, err = readFrame(data); err != nil {
			return err // continue as a new writer, because this node's old buckets may be incomplete
		}
		s.merge(batch)
		writer = batch.GetWriter()
	}
	s.writer = writer
	return nil
}

func readFrame(data []byte) (batch *peerpb.TrafficBatch, rest []byte, err error) {
	if len(data) < frameHeader {
		return nil, nil, errDamaged
	}
	size, sum, rest := binary.BigEndian.Uint32(data), binary.BigEndian.Uint32(data[4:]), data[frameHeader:]
	if size == 0 || uint64(size) > uint64(len(rest)) || crc32.ChecksumIEEE(rest[:size]) != sum {
		return nil, nil, errDamaged
	}
	batch = &peerpb.TrafficBatch{}
	return batch, rest[size:], proto.Unmarshal(rest[:size], batch)
}

// Save writes the changes to disk. It logs the first of a run of failures.
func (s *Store) Save() {
	j := &s.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	err := s.saveLocked()
	if err != nil {
		j.room = 0 // the file may end in a partial frame
		if !j.failing {
			s.cfg.Log.Warn("cannot save traffic counts; retrying automatically", "file", s.cfg.File, "error", err)
		}
	}
	j.failing = err != nil
}

func (s *Store) saveLocked() error {
	j := &s.journal
	batches, sequence := s.changes(j.saved)
	if len(batches) == 0 {
		return nil
	}
	write := appendFile
	if j.room <= 0 {
		batches, sequence = s.changes(0)
		write = durable.Replace
	}
	data, err := frames(batches)
	if err != nil {
		return err
	}
	if err := write(s.cfg.File, data); err != nil {
		return err
	}
	if j.saved = sequence; j.room <= 0 {
		j.room = len(data) + journalSlack
	} else {
		j.room -= len(data)
	}
	return nil
}

func frames(batches []*peerpb.TrafficBatch) (data []byte, err error) {
	for _, batch := range batches {
		body, err := proto.Marshal(batch)
		if err != nil {
			return nil, err
		}
		data = binary.BigEndian.AppendUint32(data, uint32(len(body))) // limited by batchSeries
		data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(body))
		data = append(data, body...)
	}
	return data, nil
}

func appendFile(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}
