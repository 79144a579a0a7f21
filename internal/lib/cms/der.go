package cms

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/binary"
	"slices"
)

var null = []byte{tagNull, 0}

func encode(tag byte, values ...[]byte) []byte { return encodeStart(tag, 0, values...) }

// encodeStart encodes an element whose last rest bytes the caller streams.
func encodeStart(tag byte, rest int64, values ...[]byte) []byte {
	value := slices.Concat(values...)
	length := int64(len(value)) + rest
	if length < longLength {
		return append([]byte{tag, byte(length)}, value...)
	}
	digits := bytes.TrimLeft(binary.BigEndian.AppendUint64(nil, uint64(length)), "\x00")
	return slices.Concat([]byte{tag, longLength + byte(len(digits))}, digits, value)
}

// encodeMessage is encodeStart for a whole message with the given fields.
func encodeMessage(contentType string, rest int64, fields ...[]byte) []byte {
	body := encodeStart(tagSequence, rest, fields...)
	return encodeStart(tagSequence, rest, encodeOID(contentType), encodeStart(tagField0, rest, body))
}

// encodeSet sorts the members, as DER requires.
func encodeSet(members ...[]byte) []byte {
	slices.SortFunc(members, bytes.Compare)
	return encode(tagSet, members...)
}

// retag returns an encoded element with another tag.
func retag(tag byte, encoded []byte) []byte {
	if len(encoded) == 0 {
		return nil
	}
	return append([]byte{tag}, encoded[1:]...)
}

func encodeAlgorithm(oid string, parameters []byte) []byte {
	return encode(tagSequence, encodeOID(oid), parameters)
}

// encodeOID encodes one of this package's constants.
func encodeOID(dotted string) []byte {
	id, _ := x509.ParseOID(dotted)
	value, _ := id.MarshalBinary()
	return encode(tagOID, value)
}

// marshal encodes an integer or the current time, which cannot fail.
func marshal(value any) []byte {
	encoded, _ := asn1.Marshal(value)
	return encoded
}
