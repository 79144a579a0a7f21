package ledgerpb

import (
	"encoding/binary"
	"errors"
)

// pack is a minimal LZ77 compressor for a few hundred bytes of text, with a preset dictionary
// that the reader also has. A general-purpose format would need a header and table setup for
// each item.
//
// The packed form is a sequence of literals and copies. A literal is its length times two, as a
// varint, followed by the bytes. A copy is its length times two plus one, followed by its
// distance back into the dictionary and the output so far.

const (
	minCopy     = 4 // shorter copies save nothing
	packTable   = 1 << 10
	maxUnpacked = 1 << 20
)

var errPacked = errors.New("packed text is damaged")

func packHash(b []byte) uint32 {
	return binary.LittleEndian.Uint32(b) * 2654435761 >> 22
}

// pack appends the packed form of text to b.
func pack(b, preset, text []byte) []byte {
	all := append(preset[:len(preset):len(preset)], text...)
	var last [packTable]int32 // by hash of four bytes: their latest position, plus one
	for i := 0; i+minCopy <= len(preset); i++ {
		last[packHash(all[i:])] = int32(i) + 1
	}
	literal := len(preset)
	flush := func(end int) {
		if end > literal {
			b = binary.AppendUvarint(b, uint64(end-literal)<<1)
			b = append(b, all[literal:end]...)
		}
	}
	for i := len(preset); i < len(all); {
		if i+minCopy > len(all) {
			break
		}
		h := packHash(all[i:])
		from := int(last[h]) - 1
		last[h] = int32(i) + 1
		n := 0
		if from >= 0 {
			for i+n < len(all) && all[from+n] == all[i+n] {
				n++
			}
		}
		if n < minCopy {
			i++
			continue
		}
		flush(i)
		b = binary.AppendUvarint(b, uint64(n)<<1|1)
		b = binary.AppendUvarint(b, uint64(i-from))
		for end := i + n; i < end; i++ {
			if i+minCopy <= len(all) {
				last[packHash(all[i:])] = int32(i) + 1
			}
		}
		literal = i
	}
	flush(len(all))
	return b
}

// unpack appends the text that was packed with the same preset text to b.
func unpack(b, preset, packed []byte) ([]byte, error) {
	begin := len(b)
	for len(packed) > 0 {
		op, size := binary.Uvarint(packed)
		n := op >> 1
		tooLong := n > maxUnpacked || len(b)-begin > maxUnpacked
		if size <= 0 || tooLong {
			return nil, errPacked
		}
		packed = packed[size:]
		if op&1 == 0 {
			if n > uint64(len(packed)) {
				return nil, errPacked
			}
			b = append(b, packed[:n]...)
			packed = packed[n:]
			continue
		}
		back, size := binary.Uvarint(packed)
		inRange := back > 0 && back <= uint64(len(preset)+len(b)-begin)
		if size <= 0 || !inRange {
			return nil, errPacked
		}
		packed = packed[size:]
		from := len(preset) + len(b) - begin - int(back) // offset into the dictionary followed by the output
		for end := from + int(n); from < end; from++ {   // byte by byte, because a copy may overlap its own output
			if from < len(preset) {
				b = append(b, preset[from])
			} else {
				b = append(b, b[begin+from-len(preset)])
			}
		}
	}
	return b, nil
}
