package tracking

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"math"
	"time"
)

// A step is stored as a frame:
//
//	length of the payload  4 bytes, little-endian like all numbers
//	CRC-32C of the payload 4 bytes
//	payload:
//	  at                   8 bytes, nanoseconds since 1970
//	  message, location, key, kind, node, port, text, name
//	                       for each its length as a varint, then its bytes
//	  attempt, size        varints
//	  context              the number of properties, then key and value of each; see factsKey
const frameHeader = 8

// maxPayload exceeds the largest payload that the limits of a step allow. A greater length
// means that the frame is damaged.
const maxPayload = 16 << 10

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// errDamaged means that the data is corrupt.
var errDamaged = errors.New("damaged")

// appendFrame appends the step as a frame, truncating its fields to their limits. The writer
// adds the checksum later with [addChecksum], to keep that work off the caller of Note.
func appendFrame(b []byte, st *Entry) []byte {
	start := len(b)
	b = append(b, make([]byte, frameHeader)...)
	b = binary.LittleEndian.AppendUint64(b, uint64(st.At.UnixNano()))
	b = appendCut(b, st.Message, maxName)
	b = appendCut(b, st.Location, maxName)
	b = appendCut(b, st.Key, maxKey)
	b = appendCut(b, st.Kind, maxName)
	b = appendCut(b, st.Node, maxName)
	b = appendCut(b, st.Port, maxName)
	b = appendCut(b, st.Text, maxText)
	b = appendCut(b, st.Name, maxKey)
	b = binary.AppendUvarint(b, uint64(max(st.Attempt, 0)))
	b = binary.AppendUvarint(b, uint64(max(st.Size, 0)))
	var context map[string]string
	if st.Kind == Received || st.Kind == Processed {
		context = st.Context
	}
	b = appendContext(b, context, st.encode())
	binary.LittleEndian.PutUint32(b[start:], uint32(len(b)-start-frameHeader))
	return b
}

func appendCut(b []byte, s string, limit int) []byte {
	s, mark := cut(s, limit)
	b = binary.AppendUvarint(b, uint64(len(s)+len(mark)))
	b = append(b, s...)
	return append(b, mark...)
}

func appendContext(b []byte, context map[string]string, facts []byte) []byte {
	if len(context) == 0 && facts == nil {
		return append(b, 0)
	}
	// The number of properties comes first but is only known at the end. Two bytes can hold
	// every number that fits into maxContext, because a property takes at least two bytes.
	at, n := len(b), 0
	b = append(b, 0, 0)
	add := func(key, value, mark string) {
		n++
		b = binary.AppendUvarint(b, uint64(len(key)))
		b = append(b, key...)
		b = binary.AppendUvarint(b, uint64(len(value)+len(mark)))
		b = append(b, value...)
		b = append(b, mark...)
	}
	if facts != nil {
		add(factsKey, string(facts), "")
	}
	eachStoredProperty(context, maxContext-(len(b)-at-2), add)
	b[at], b[at+1] = byte(n)|0x80, byte(n>>7)
	return b
}

// addChecksum fills in the checksum of the frame at the start of b and returns the frame's length.
func addChecksum(b []byte) int {
	n := frameHeader + int(binary.LittleEndian.Uint32(b))
	binary.LittleEndian.PutUint32(b[4:], crc32.Checksum(b[frameHeader:n], castagnoli))
	return n
}

// frame returns the payload and the length of the frame at the beginning of b. Length 0
// means that b does not begin with a complete frame. With errDamaged and a length, the next
// frame may follow after that length.
func frame(b []byte) (payload []byte, length int, err error) {
	if len(b) < frameHeader {
		return nil, 0, errDamaged
	}
	n := int64(binary.LittleEndian.Uint32(b))
	if n == 0 || n > maxPayload || int64(len(b)) < frameHeader+n {
		return nil, 0, errDamaged
	}
	payload, length = b[frameHeader:frameHeader+n], frameHeader+int(n)
	if crc32.Checksum(payload, castagnoli) != binary.LittleEndian.Uint32(b[4:]) {
		return nil, length, errDamaged
	}
	return payload, length, nil
}

// head holds the leading fields of a step, which are all that a search needs. The slices alias
// the payload.
type head struct {
	at                     int64
	message, location, key []byte
}

func decodeHead(payload []byte) (head, error) {
	if len(payload) < 8 {
		return head{}, errDamaged
	}
	r := reader[[]byte]{rest: payload[8:]}
	h := head{at: int64(binary.LittleEndian.Uint64(payload)), message: r.bytes(), location: r.bytes(), key: r.bytes()}
	if r.bad {
		return head{}, errDamaged
	}
	return h, nil
}

// decodeEntry decodes a payload written by appendFrame.
func decodeEntry(payload []byte) (Entry, error) {
	if len(payload) < 8 {
		return Entry{}, errDamaged
	}
	at := int64(binary.LittleEndian.Uint64(payload))
	r := reader[string]{rest: string(payload[8:])} // one allocation for all strings
	st := Entry{
		At:      time.Unix(0, at).UTC(),
		Message: r.bytes(), Location: r.bytes(), Key: r.bytes(), Kind: r.bytes(),
		Node: r.bytes(), Port: r.bytes(), Text: r.bytes(), Name: r.bytes(),
		Attempt: int(min(r.number(), math.MaxInt32)), Size: int64(min(r.number(), math.MaxInt64)),
	}
	for n := r.number(); n > 0 && !r.bad; n-- {
		key, value := r.bytes(), r.bytes()
		if key == factsKey {
			r.bad = r.bad || json.Unmarshal([]byte(value), &st.Facts) != nil
			continue
		}
		if st.Context == nil {
			st.Context = make(map[string]string, min(n, uint64(len(r.rest))+1))
		}
		st.Context[key] = value
	}
	if r.bad || len(r.rest) > 0 {
		return Entry{}, errDamaged
	}
	return st, nil
}

// reader reads numbers and strings from the beginning of rest. After the first incomplete
// value, bad is set and all further values are zero.
type reader[T string | []byte] struct {
	rest T
	bad  bool
}

func (r *reader[T]) number() uint64 {
	var v uint64
	for i := 0; i < len(r.rest) && i < binary.MaxVarintLen64; i++ {
		c := r.rest[i]
		if i == binary.MaxVarintLen64-1 && c > 1 {
			break
		}
		v |= uint64(c&0x7f) << (7 * i)
		if c < 0x80 {
			r.rest = r.rest[i+1:]
			return v
		}
	}
	r.fail()
	return 0
}

func (r *reader[T]) bytes() T {
	n := r.number()
	if n > uint64(len(r.rest)) {
		r.fail()
	}
	if r.bad {
		return r.rest
	}
	s := r.rest[:n]
	r.rest = r.rest[n:]
	return s
}

func (r *reader[T]) fail() { r.bad, r.rest = true, r.rest[:0] }

// hashOf returns a 32-bit hash based on FNV-1a. It is part of the file format.
func hashOf[T string | []byte](s T) uint32 {
	h := uint64(14695981039346656037)
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * 1099511628211
	}
	// The tables are sorted by the high bits, which are weak in FNV hashes of short strings,
	// so mix them.
	h ^= h >> 33
	h *= 0xff51afd7ed558ccd
	return uint32(h >> 32)
}
