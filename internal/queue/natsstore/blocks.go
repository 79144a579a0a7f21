package natsstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/highwayhash"
)

// Streams and Raft groups store their entries in numbered blocks of records. A record is:
//
//	length(4) sequence(8) time(8) subjectLength(2) subject [headerLength(4) header] data checksum(8)
const (
	recordHeader = 22
	checksumSize = 8

	hasHeaderBit = 1 << 31 // in length
	// deletedBits in sequence mark an erased message, or the tombstone of a deleted one.
	deletedBits  = 1<<63 | tombstoneBit
	tombstoneBit = 1 << 62
	// maxSequence is unreachable. It spares the search for the next record most checksums.
	maxSequence = 1 << 48
)

// newHash returns NATS's checksum function. Its key is derived from the name of the file's owner.
func newHash(owner string) hash.Hash64 {
	key := sha256.Sum256([]byte(owner))
	h, _ := highwayhash.New64(key[:]) // fails only for a key of another length
	return h
}

func checksum(owner string, data []byte) []byte {
	h := newHash(owner)
	h.Write(data)
	return h.Sum(nil)
}

// readSigned returns the content of a file that ends with its checksum, or nil if that does not match.
func readSigned(path, owner string) ([]byte, error) {
	data, err := os.ReadFile(path)
	end := len(data) - checksumSize
	if err != nil || end < 0 || !bytes.Equal(data[end:], checksum(owner, data[:end])) {
		return nil, err
	}
	return data[:end], nil
}

// block is the content of OWNER/msgs/NUMBER.blk.
type block struct {
	hash hash.Hash64
	data []byte
}

func readBlock(path string) (block, error) {
	data, err := os.ReadFile(path)
	return block{newHash(blockKey(path)), data}, err
}

// blockKey returns the name from which a block's checksums are derived.
func blockKey(path string) string {
	owner := filepath.Base(filepath.Dir(filepath.Dir(path)))
	return owner + "-" + strings.TrimSuffix(filepath.Base(path), ".blk")
}

// tombstone returns the record of a deleted message, for the block at path.
func tombstone(path string, sequence uint64, stored time.Time) []byte {
	le := binary.LittleEndian
	r := make([]byte, recordHeader)
	le.PutUint32(r, recordHeader+checksumSize)
	le.PutUint64(r[4:], sequence|tombstoneBit)
	le.PutUint64(r[12:], uint64(stored.UnixNano()))
	return append(r, checksum(blockKey(path), r[4:20])...)
}

// span is an intact record, or the bytes between two intact records.
type span struct {
	start, end int
	intact     bool
	// sequence and deleted are set for an intact record.
	sequence uint64
	deleted  bool
}

// spans yields the whole block in order.
func (b block) spans(yield func(span) bool) {
	for at := 0; at < len(b.data); {
		s := b.recordAt(at)
		for !s.intact && s.end < len(b.data) && !b.recordAt(s.end).intact {
			s.end++
		}
		if !yield(s) {
			return
		}
		at = s.end
	}
}

// recordAt returns the record at an offset, or a span of one byte if there is no intact record.
func (b block) recordAt(at int) span {
	bad, r := span{start: at, end: at + 1}, b.data[at:]
	if len(r) < recordHeader {
		return bad
	}
	le := binary.LittleEndian
	length, sequence := int(le.Uint32(r)&^hasHeaderBit), le.Uint64(r[4:])
	hasHeader := le.Uint32(r)&hasHeaderBit != 0
	subjectEnd := recordHeader + int(le.Uint16(r[20:]))
	body, end := subjectEnd, length-checksumSize
	if hasHeader {
		body += 4
	}
	if length > len(r) || body > end || sequence&^deletedBits >= maxSequence {
		return bad
	}
	b.hash.Reset()
	b.hash.Write(r[4:20])
	b.hash.Write(r[recordHeader:subjectEnd])
	b.hash.Write(r[body:end])
	if b.hash.Sum64() != le.Uint64(r[end:]) {
		return bad
	}
	if hasHeader && isHeaderLengthFlipped(r[body:end], le.Uint32(r[subjectEnd:])) {
		return bad
	}
	return span{start: at, end: at + length, intact: true, sequence: sequence &^ deletedBits, deleted: sequence&deletedBits != 0}
}

// isHeaderLengthFlipped checks a field that the checksum omits. A header ends with an empty line.
func isHeaderLengthFlipped(body []byte, length uint32) bool {
	endsHeader := func(n uint32) bool {
		return uint64(n) <= uint64(len(body)) && bytes.HasSuffix(body[:n], []byte("\r\n\r\n"))
	}
	if endsHeader(length) {
		return false
	}
	for bit := range 32 {
		if endsHeader(length ^ 1<<bit) {
			return true
		}
	}
	return false
}

// isTorn reports whether a bad span can be an interrupted append: the block ends before the record
// does, or it ends with zeros because its size reached the disk before its content.
func (b block) isTorn(s span) bool {
	r := b.data[s.start:]
	if s.end < len(b.data) {
		return false
	}
	if len(r) < recordHeader || int(binary.LittleEndian.Uint32(r)&^hasHeaderBit) > len(r) {
		return true
	}
	return bytes.HasSuffix(r, make([]byte, checksumSize))
}

// hasHole reports whether a bad span has a sector of zeros, as a write that never reached the disk leaves.
func (b block) hasHole(s span) bool {
	const sectorSize = 512
	return bytes.Contains(b.data[s.start:s.end], make([]byte, sectorSize))
}
