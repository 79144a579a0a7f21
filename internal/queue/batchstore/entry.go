package batchstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash/crc32"
	"strings"
	"time"
)

// Reasons why a batch was closed.
const (
	ByCount    = "count"
	BySize     = "size"
	ByTime     = "time"
	ByOperator = "operator"
	// ByLimit means that the store's open batches had reached a limit.
	ByLimit = "limit"
	// ByRestore means that the batch was open in a backup. The old cluster may have added members, and
	// delivered the batch with them.
	ByRestore = "restore"
)

// Info describes a batch.
type Info struct {
	ID    string
	Group string `json:",omitempty"`
	// Date is the day that the batch stands for, as 2006-01-02.
	Date  string
	Count int
	// Bytes is the size of the members and the envelope.
	Bytes       int64
	Opened, Due time.Time
	// Closed and Reason are empty while the batch is open.
	Closed time.Time `json:",omitzero"`
	Reason string    `json:",omitempty"`
}

// Envelope is the text around and between the members of a batch.
type Envelope struct {
	Format                    string
	Prefix, Separator, Suffix string
}

// entry is a log entry that opens, extends or closes a batch. Info is the state afterward.
type entry struct {
	Info     Info
	Envelope *Envelope `json:",omitempty"` // only in the first entry
	Members  []member  `json:",omitempty"`
}

// member's content follows its entry, unless it is in pieces.
type member struct {
	ID     string
	Name   string `json:",omitempty"`
	Size   int64
	Pieces string `json:",omitempty"`
	CRC    uint32 `json:",omitempty"` // of the pieces
}

// removal is a log entry that is followed by the keys of a removed batch's members.
type removal struct {
	Batch string
	// Last marks the entry that completes the keys, and so removes the batch.
	Last bool
	// Horizon is the latest time of any key that may have expired.
	Horizon int64
}

var errCorrupt = errors.New("checksum mismatch")

// encode returns a line of JSON, the data, and a checksum of both.
func encode(head any, data []byte) ([]byte, error) {
	b, err := json.Marshal(head)
	b = append(append(b, '\n'), data...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)), err
}

func decode(b []byte, head any) (data []byte, err error) {
	end := len(b) - crc32.Size
	if end < 0 || crc32.ChecksumIEEE(b[:end]) != binary.BigEndian.Uint32(b[end:]) {
		return nil, errCorrupt
	}
	line, data, _ := bytes.Cut(b[:end], []byte("\n"))
	return data, json.Unmarshal(line, head)
}

const keySize, timeSize = 16, 6

// key is the compact form of a delivery ID: the time of the UUIDv7, and a hash.
type key [keySize]byte

func keyOf(id string) (k key) {
	sum := sha256.Sum256([]byte(id))
	copy(k[timeSize:], sum[:])
	if raw, err := hex.DecodeString(strings.ReplaceAll(id, "-", "")); err == nil {
		copy(k[:timeSize], raw)
	}
	return k
}

// time is in Unix milliseconds.
func (k key) time() int64 { return int64(binary.BigEndian.Uint64(k[:]) >> 16) }
