package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"google.golang.org/protobuf/proto"
)

// A frame is frameMagic, the length of a protobuf message, its CRC-32C, and the message. The numbers
// have four bytes, big-endian. The magic lets a scan resume after damage.
const (
	frameMagic  = "FLJ1"
	frameHeader = 12
	maxFrame    = 64 << 20
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	// ErrDamaged means that stored bytes do not match their checksum.
	ErrDamaged = errors.New("the journal is damaged")
)

func appendFrame(b []byte, m proto.Message) []byte {
	data, _ := proto.Marshal(m) // its strings were decoded from protobuf, so they are valid
	b = append(b, frameMagic...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(data)))
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum(data, castagnoli))
	return append(b, data...)
}

// readFrame decodes the next frame into m, and returns its size. The error is io.EOF if there is none.
func readFrame(r io.Reader, m proto.Message) (size int64, _ error) {
	var header [frameHeader]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, asDamage(err)
	}
	length := int64(binary.BigEndian.Uint32(header[4:]))
	if string(header[:4]) != frameMagic || length > maxFrame {
		return 0, ErrDamaged
	}
	var data bytes.Buffer // not preallocated, because the length may be damaged
	if _, err := data.ReadFrom(io.LimitReader(r, length)); err != nil {
		return 0, asDamage(err)
	}
	intact := int64(data.Len()) == length && crc32.Checksum(data.Bytes(), castagnoli) == binary.BigEndian.Uint32(header[8:])
	if !intact || proto.Unmarshal(data.Bytes(), m) != nil {
		return 0, ErrDamaged
	}
	return frameHeader + length, nil
}

func asDamage(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrDamaged
	}
	return err
}
