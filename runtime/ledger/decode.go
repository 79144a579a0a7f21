package ledger

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var errWire = errors.New("not a protobuf message")

// fieldReader streams the fields of an encoded message. Its memory use grows with the bytes
// actually read, not with the length that a corrupt message may claim.
type fieldReader struct {
	in *bufio.Reader
	at uint64       // number of bytes read
	b  bytes.Buffer // the last field, reused
}

// ReadByte implements io.ByteReader.
func (r *fieldReader) ReadByte() (byte, error) {
	b, err := r.in.ReadByte()
	if err == nil {
		r.at++
	}
	return b, err
}

// tag reads the number and type of the next field. The error is io.EOF at the end of the input.
func (r *fieldReader) tag() (protowire.Number, protowire.Type, error) {
	tag, err := binary.ReadUvarint(r)
	if err != nil {
		return 0, 0, err
	}
	number, kind := protowire.DecodeTag(tag)
	if number < protowire.MinValidNumber {
		return 0, 0, errWire
	}
	return number, kind, nil
}

// length reads the length of a field, and returns where the field ends.
func (r *fieldReader) length() (end uint64, err error) {
	n, err := binary.ReadUvarint(r)
	if err != nil {
		return 0, noEOF(err)
	}
	if n > math.MaxInt64-r.at {
		return 0, errWire
	}
	return r.at + n, nil
}

// bytes reads a length-delimited field. The result is valid until the next call.
func (r *fieldReader) bytes() ([]byte, error) {
	end, err := r.length()
	if err != nil {
		return nil, err
	}
	r.b.Reset()
	n, err := io.CopyN(&r.b, r.in, int64(end-r.at))
	r.at += uint64(n)
	return r.b.Bytes(), noEOF(err)
}

// appendField reads a field whose tag was already consumed, and appends the tag and the field to b.
func (r *fieldReader) appendField(b []byte, number protowire.Number, kind protowire.Type) ([]byte, error) {
	b = protowire.AppendTag(b, number, kind)
	fixed := 0
	switch kind {
	case protowire.VarintType:
		v, err := binary.ReadUvarint(r)
		return protowire.AppendVarint(b, v), noEOF(err)
	case protowire.BytesType:
		v, err := r.bytes()
		return protowire.AppendBytes(b, v), err
	case protowire.Fixed32Type:
		fixed = 4
	case protowire.Fixed64Type:
		fixed = 8
	default:
		return nil, errWire
	}
	for range fixed {
		v, err := r.ReadByte()
		if err != nil {
			return nil, noEOF(err)
		}
		b = append(b, v)
	}
	return b, nil
}

// noEOF converts io.EOF in the middle of a field to io.ErrUnexpectedEOF.
func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// decodeState reads an encoded pb.State into an empty machine.
func (m *Machine) decodeState(in io.Reader) error {
	r := &fieldReader{in: bufio.NewReaderSize(in, 64<<10)}
	var rest []byte
	for {
		number, kind, err := r.tag()
		switch {
		case errors.Is(err, io.EOF):
			// Merging keeps the machine's empty maps, which protobuf does not encode.
			return proto.UnmarshalOptions{Merge: true}.Unmarshal(rest, m.s)
		case err != nil:
			return err
		case number == locationsNumber && kind == protowire.BytesType:
			err = m.decodeLocation(r)
		default:
			rest, err = r.appendField(rest, number, kind)
		}
		if err != nil {
			return err
		}
	}
}

// decodeLocation reads an entry of State.locations.
func (m *Machine) decodeLocation(r *fieldReader) error {
	end, err := r.length()
	if err != nil {
		return err
	}
	record := ""
	l := &pb.Location{}
	for r.at < end {
		number, kind, err := r.tag()
		switch {
		case err != nil:
			return noEOF(err)
		case number == keyNumber && kind == protowire.BytesType:
			b, err := r.bytes()
			if err != nil {
				return err
			}
			record = string(b)
		case number == valueNumber && kind == protowire.BytesType:
			if err := m.decodeFates(r, l); err != nil {
				return err
			}
		default:
			return errWire
		}
	}
	if r.at != end {
		return errWire
	}
	m.s.Locations[record] = l
	return nil
}

// decodeFates reads a pb.Location.
func (m *Machine) decodeFates(r *fieldReader, l *pb.Location) error {
	end, err := r.length()
	if err != nil {
		return err
	}
	var rest []byte
	for r.at < end {
		number, kind, err := r.tag()
		switch {
		case err != nil:
			return noEOF(err)
		case number == fatesNumber && kind == protowire.BytesType:
			b, err := r.bytes()
			if err != nil {
				return err
			}
			if err := m.decodeFate(b, l); err != nil {
				return err
			}
		default:
			if rest, err = r.appendField(rest, number, kind); err != nil {
				return err
			}
		}
	}
	if r.at != end {
		return errWire
	}
	return proto.UnmarshalOptions{Merge: true}.Unmarshal(rest, l)
}

// decodeFate decodes an entry of Location.fates.
func (m *Machine) decodeFate(b []byte, l *pb.Location) error {
	key := ""
	f := &pb.Fate{}
	for len(b) > 0 {
		number, kind, tag := protowire.ConsumeTag(b)
		if tag < 0 || kind != protowire.BytesType {
			return errWire
		}
		v, n := protowire.ConsumeBytes(b[tag:])
		if n < 0 {
			return errWire
		}
		switch number {
		case keyNumber:
			key = string(v)
		case valueNumber:
			if err := proto.Unmarshal(v, f); err != nil {
				return err
			}
		default:
			return errWire
		}
		b = b[tag+n:]
	}
	if l.Fates == nil {
		l.Fates = map[string]*pb.Fate{}
	}
	m.interner.intern(f)
	l.Fates[key] = f
	return nil
}
