// Package ledgerpb defines the ledger's protobuf messages, and the compressed in-memory form of
// an item's details.
package ledgerpb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

// A fate's details are its rarely used fields. To save memory, they stay encoded as a FateDetails
// in the fate's unknown fields, and are decoded on demand.

// Field numbers of the details that have their own getter.
const (
	orderKeyNumber = 8
	waivedNumber   = 14
	likenessNumber = 15
	contentNumber  = 17
	progressNumber = 20
	deliveryNumber = 25
	stepsNumber    = 26
	outputNumber   = 27
	failureNumber  = 28
	partsNumber    = 29
	requestNumber  = 30

	outstandingNumber = 31
	seedsNumber       = 32
	gapNumber         = 33
	numbersNumber     = 35
	correctionNumber  = 36
	codeNumber        = 50
)

// Details decodes the fate's details. Changing the result does not change the fate.
func (x *Fate) Details() *FateDetails {
	d := &FateDetails{}
	if b := x.encodedDetails(); len(b) > 0 {
		// The bytes are from SetDetails, or from a state that was decoded without an error.
		_ = proto.Unmarshal(b, d)
	}
	return d
}

// SetDetails replaces the fate's details. The same details always give the same bytes.
func (x *Fate) SetDetails(d *FateDetails) {
	// Encoding only fails for text that is not UTF-8, and a command cannot contain such text.
	b, _ := proto.MarshalOptions{Deterministic: true}.Marshal(d)
	x.ProtoReflect().SetUnknown(b)
}

// ShareDetails copies another fate's details. Both fates may share the memory.
func (x *Fate) ShareDetails(with *Fate) {
	if b := with.encodedDetails(); len(b) > 0 {
		x.unknownFields = b
	}
}

// packedNumber is the number of the field with packed details, which is never stored or sent.
const packedNumber = 100

// usual is the preset dictionary for pack: common property names, encoded as protobuf map keys.
// It only affects this process's memory, so later versions may change it.
var usual = func() (text []byte) {
	property := func(name string) { text = fmt.Appendf(text, "\x0a%c%s\x12", len(name), name) }
	for _, adapter := range []string{"smb", "sftp", "ftp", "file"} {
		for _, name := range []string{"directory", "modified", "name", "path", "size"} {
			property(adapter + "." + name)
		}
	}
	for _, name := range []string{"id", "location", "received_at"} {
		property("fairlead." + name)
	}
	return text
}()

// PackDetails compresses the details in memory. MessageId, Pending, IntendedAtMs and Reason must
// not change afterward, because they are part of the dictionary.
func (x *Fate) PackDetails() {
	raw := x.unknownFields
	packable := len(raw) >= 64 && len(raw) <= maxUnpacked
	if !packable || x.packedDetails() != nil {
		return
	}
	packed := pack(binary.AppendUvarint(nil, uint64(len(raw))), x.preset(nil), raw)
	b := protowire.AppendTag(make([]byte, 0, len(packed)+5), packedNumber, protowire.BytesType)
	b = protowire.AppendBytes(b, packed)
	x.ProtoReflect().SetUnknown(slices.Clip(b))
}

// preset appends text that the details are likely to repeat.
func (x *Fate) preset(b []byte) []byte {
	b = append(append(b, usual...), x.MessageId...)
	for _, port := range x.Pending {
		b = append(b, port...)
	}
	b = time.UnixMilli(x.IntendedAtMs).UTC().AppendFormat(b, time.RFC3339)
	return append(b, x.Reason...)
}

// packedDetails returns the packed details, or nil if they are not packed.
func (x *Fate) packedDetails() []byte {
	number, kind, tag := protowire.ConsumeTag(x.unknownFields)
	if tag < 0 {
		return nil
	}
	if number != packedNumber || kind != protowire.BytesType {
		return nil
	}
	packed, _ := protowire.ConsumeBytes(x.unknownFields[tag:])
	return packed
}

// appendDetails appends the encoded details to b.
func (x *Fate) appendDetails(b []byte) []byte {
	packed := x.packedDetails()
	if packed == nil {
		return append(b, x.unknownFields...)
	}
	length, size := binary.Uvarint(packed)
	b = slices.Grow(b, int(min(length, maxUnpacked)))
	var preset [1 << 10]byte
	whole, err := unpack(b, x.preset(preset[:0]), packed[size:])
	if err != nil {
		return b // unreachable: PackDetails produced these bytes
	}
	return whole
}

// StoredSize returns the number of bytes that AppendStored appends.
func (x *Fate) StoredSize() int {
	size := proto.Size(x)
	if packed := x.packedDetails(); packed != nil {
		raw, _ := binary.Uvarint(packed)
		size += int(raw) - len(x.unknownFields)
	}
	return size
}

// AppendStored appends the fate in its storage and wire format, with the details unpacked.
func (x *Fate) AppendStored(b []byte) ([]byte, error) {
	b, err := proto.MarshalOptions{}.MarshalAppend(b, x)
	if err != nil || x.packedDetails() == nil {
		return b, err
	}
	return x.appendDetails(b[:len(b)-len(x.unknownFields)]), nil // protobuf appends unknown fields last
}

// encodedDetails returns the encoded details, which are never modified in place.
func (x *Fate) encodedDetails() []byte {
	switch {
	case x == nil || len(x.unknownFields) == 0:
		return nil
	case x.packedDetails() != nil:
		return x.appendDetails(nil)
	}
	return slices.Clip(x.unknownFields)
}

// detail returns the encoded values of a detail, without decoding the others.
func (x *Fate) detail(number protowire.Number) iter.Seq[[]byte] {
	return fields(x.encodedDetails(), number)
}

// fields returns the encoded values of one field of an encoded message.
func fields(message []byte, number protowire.Number) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for b := message; len(b) > 0; {
			n, kind, tag := protowire.ConsumeTag(b)
			if tag < 0 {
				return
			}
			size := protowire.ConsumeFieldValue(n, kind, b[tag:])
			if size < 0 {
				return
			}
			if n == number && !yield(b[tag:tag+size]) {
				return
			}
			b = b[tag+size:]
		}
	}
}

func (x *Fate) fixed64(number protowire.Number) (v uint64) {
	for b := range x.detail(number) {
		v, _ = protowire.ConsumeFixed64(b)
	}
	return v
}

// GetOrderKey returns the key of the item's lane, or "".
func (x *Fate) GetOrderKey() (key string) {
	for b := range x.detail(orderKeyNumber) {
		key, _ = protowire.ConsumeString(b)
	}
	return key
}

// GetLikeness returns the hash of the item's name and size. It is 0 unless the item stays at its
// source after delivery.
func (x *Fate) GetLikeness() uint64 { return x.fixed64(likenessNumber) }

// GetContent returns the hash of the item's content, or 0 if there is none.
func (x *Fate) GetContent() uint64 { return x.fixed64(contentNumber) }

// GetRequest returns nil unless the item is a request to a listener.
func (x *Fate) GetRequest() (r *RequestKey) {
	for b := range x.detail(requestNumber) {
		r = decodeDetail(b, &RequestKey{})
	}
	return r
}

// GetCorrection returns nil unless the message is a replacement or was replaced.
func (x *Fate) GetCorrection() (c *Correction) {
	for b := range x.detail(correctionNumber) {
		c = decodeDetail(b, &Correction{})
	}
	return c
}

// Suspension returns why the item is suspended, or the zero value.
func (x *Fate) Suspension() reasons.Reason {
	if x.GetState() != Fate_SUSPENDED {
		return reasons.Reason{}
	}
	var c *ReasonCode
	for b := range x.detail(codeNumber) {
		c = decodeDetail(b, &ReasonCode{})
	}
	return reasons.OfSuspension(reasons.Reason{Code: c.GetCode(), Subject: c.GetSubject(), Unlisted: c.GetUnlisted(), Text: x.Reason})
}

// IsRequest is GetRequest() != nil without decoding.
func (x *Fate) IsRequest() bool {
	for range x.detail(requestNumber) {
		return true
	}
	return false
}

// HasSameDetails reports whether the details of two fates have the same encoding.
func (x *Fate) HasSameDetails(other *Fate) bool {
	return bytes.Equal(x.encodedDetails(), other.encodedDetails())
}

// IsOutstanding reports whether a broker may still redeliver an item that was suspended.
func (x *Fate) IsOutstanding() bool {
	var v uint64
	for b := range x.detail(outstandingNumber) {
		v, _ = protowire.ConsumeVarint(b)
	}
	return v != 0
}

// GetGap reports whether a restore or a recovery may have lost changes to the fate.
func (x *Fate) GetGap() FateDetails_Gap {
	var v uint64
	for b := range x.detail(gapNumber) {
		v, _ = protowire.ConsumeVarint(b)
	}
	return FateDetails_Gap(v)
}

// GetName returns the display name of a suspended item.
func (x *Fate) GetName() string { return x.Details().GetName() }

// GetContext returns the properties of a suspended item.
func (x *Fate) GetContext() map[string]string { return x.Details().GetContext() }

// GetAttempts returns the failed attempts at sending a suspended item.
func (x *Fate) GetAttempts() []*Attempt { return x.Details().GetAttempts() }

// GetWaived returns the ports that no longer need to receive the item.
func (x *Fate) GetWaived() (ports []string) {
	for b := range x.detail(waivedNumber) {
		port, _ := protowire.ConsumeString(b)
		ports = append(ports, port)
	}
	return ports
}

// GetProgress returns the message's progress at each port for which it is recorded.
func (x *Fate) GetProgress() (all []*Progress) {
	for b := range x.detail(progressNumber) {
		encoded, _ := protowire.ConsumeBytes(b)
		p := &Progress{}
		_ = proto.Unmarshal(encoded, p) // see Details
		all = append(all, p)
	}
	return all
}

// GetNumbers returns the numbers that counters have given the message.
func (x *Fate) GetNumbers() (all []*Number) {
	for b := range x.detail(numbersNumber) {
		encoded, _ := protowire.ConsumeBytes(b)
		n := &Number{}
		_ = proto.Unmarshal(encoded, n) // see Details
		all = append(all, n)
	}
	return all
}

// ProgressAt returns the message's progress at a port, or nil if none is recorded.
func (x *Fate) ProgressAt(port string) *Progress {
	for _, p := range x.GetProgress() {
		if p.GetPort() == port {
			return p
		}
	}
	return nil
}

// GetDeliveries returns the deliveries that record their destination.
func (x *Fate) GetDeliveries() (all []*Delivery) {
	for b := range x.detail(deliveryNumber) {
		encoded, _ := protowire.ConsumeBytes(b)
		d := &Delivery{}
		_ = proto.Unmarshal(encoded, d) // see Details
		all = append(all, d)
	}
	return all
}

// HasUnconfirmedSend reports whether a port may have the message, or one of its parts, without the
// ledger having its confirmation. After a gap, the open parts are not the only candidates.
func (x *Fate) HasUnconfirmedSend() bool {
	if x.GetGap() == FateDetails_NONE {
		return len(x.UnconfirmedPorts()) > 0
	}
	return !x.IsUnsent()
}

// IsUnsent reports whether the ledger rules out that a pending port has the message, or that any
// port has a part or a result of it.
func (x *Fate) IsUnsent() bool {
	if parts := x.GetParts(); parts.IsSplit() {
		return parts.isUnsent()
	}
	for _, port := range x.GetPending() {
		if !x.ProgressAt(port).IsUnsent() {
			return false
		}
	}
	return true
}
