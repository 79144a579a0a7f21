package ledger

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// A snapshot consists of a format byte, the CRC-32C of the state, and the encoded pb.State.
// Fates are streamed one at a time, because encoding a million fates in one piece would double
// their memory use.
const (
	snapshotFormat = 1
	snapshotHeader = 5
)

// Field numbers of State.locations, Location.fates, and of keys and values in maps.
const (
	locationsNumber = 3
	fatesNumber     = 1
	keyNumber       = 1
	valueNumber     = 2
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// writeTo writes the state as a snapshot. It encodes the state twice, because the checksum
// comes first.
func (c *stateCopy) writeTo(w io.Writer) error {
	rest, err := proto.MarshalOptions{Deterministic: true}.Marshal(c.rest)
	if err != nil {
		return fmt.Errorf("encode snapshot: %w", err)
	}
	sum := crc32.New(castagnoli)
	if err := c.encode(sum, rest); err != nil {
		return fmt.Errorf("encode snapshot: %w", err)
	}
	out := bufio.NewWriterSize(w, 64<<10)
	header := binary.BigEndian.AppendUint32([]byte{snapshotFormat}, sum.Sum32())
	if _, err := out.Write(header); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	if err := c.encode(out, rest); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	return nil
}

func (c *stateCopy) encode(w io.Writer, rest []byte) error {
	if _, err := w.Write(rest); err != nil {
		return err
	}
	var b []byte // reused
	for _, r := range c.fates {
		size := 0
		for _, f := range r.fates {
			size += protowire.SizeTag(fatesNumber) + protowire.SizeBytes(entrySize(f.key, f.fate.StoredSize()))
		}
		b = appendEntry(b[:0], locationsNumber, r.record, size)
		if _, err := w.Write(b); err != nil {
			return err
		}
		for _, f := range r.fates {
			b = appendEntry(b[:0], fatesNumber, f.key, f.fate.StoredSize())
			var err error
			if b, err = f.fate.AppendStored(b); err != nil {
				return err
			}
			if _, err := w.Write(b); err != nil {
				return err
			}
		}
	}
	return nil
}

// entrySize returns the encoded size of a map entry whose value has the given size.
func entrySize(key string, value int) int {
	return protowire.SizeTag(keyNumber) + protowire.SizeBytes(len(key)) + protowire.SizeTag(valueNumber) + protowire.SizeBytes(value)
}

// appendEntry appends a map entry up to, but not including, its value, which has the given size.
func appendEntry(b []byte, field protowire.Number, key string, value int) []byte {
	b = protowire.AppendTag(b, field, protowire.BytesType)
	b = protowire.AppendVarint(b, uint64(entrySize(key, value)))
	b = protowire.AppendTag(b, keyNumber, protowire.BytesType)
	b = protowire.AppendString(b, key)
	b = protowire.AppendTag(b, valueNumber, protowire.BytesType)
	return protowire.AppendVarint(b, uint64(value))
}

// readSnapshot returns a machine restored from a snapshot.
func readSnapshot(r io.Reader) (*Machine, error) {
	header := make([]byte, snapshotHeader)
	switch _, err := io.ReadFull(r, header); {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("snapshot: too short: %w", err)
	case err != nil:
		return nil, fmt.Errorf("read snapshot: %w", err)
	case header[0] != snapshotFormat:
		return nil, fmt.Errorf("snapshot: format %d is not supported (want %d); run the Fairlead version that wrote it, or a newer one", header[0], snapshotFormat)
	}
	sum := crc32.New(castagnoli)
	all := io.TeeReader(r, sum)
	m := NewMachine()
	decodeErr := m.decodeState(all)
	if _, err := io.Copy(io.Discard, all); err != nil {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	if binary.BigEndian.Uint32(header[1:]) != sum.Sum32() {
		return nil, errors.New("snapshot: damaged (checksum mismatch)")
	}
	if decodeErr != nil {
		return nil, fmt.Errorf("snapshot: %w", decodeErr)
	}
	m.fatesDigest = digestFates(m.s)
	m.undecided = UndecidedOf(m.s)
	return m, nil
}

// snapshot implements raft.FSMSnapshot for a frozen state.
type snapshot struct {
	fsm     *fsm
	machine *Machine
	frozen  *frozen
}

func (s *snapshot) state() *stateCopy {
	c, finish := s.collect()
	finish()
	return c
}

func (s *snapshot) collect() (c *stateCopy, finish func()) {
	s.fsm.mu.RLock()
	defer s.fsm.mu.RUnlock()
	return s.frozen.copyState(func() {
		s.fsm.mu.RUnlock()
		s.fsm.mu.RLock()
	})
}

// Persist implements raft.FSMSnapshot.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	if s.fsm.beforeSnapshot != nil {
		s.fsm.beforeSnapshot()
	}
	if err := s.state().writeTo(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s *snapshot) Release() {
	s.fsm.mu.Lock()
	defer s.fsm.mu.Unlock()
	if s.machine.frozen == s.frozen {
		s.machine.frozen = nil
	}
}
