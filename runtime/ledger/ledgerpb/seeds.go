package ledgerpb

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// Field numbers in DeliverySeeds.
const (
	overridesNumber = 1
	portNumber      = 1
	seedNumber      = 2
)

// GetSeeds returns the seeds of the message's delivery IDs, or nil if the fate predates them.
func (x *Fate) GetSeeds() (s *DeliverySeeds) {
	for b := range x.detail(seedsNumber) {
		s = decodeDetail(b, &DeliverySeeds{})
	}
	return s
}

// AppendSeeds adds the seeds to a new fate. Most fates have no other details, and encoding a whole
// FateDetails costs several times as much.
func (x *Fate) AppendSeeds(s *DeliverySeeds) {
	if s == nil {
		return
	}
	size := proto.Size(s)
	b := protowire.AppendTag(slices.Grow(x.encodedDetails(), protowire.SizeTag(seedsNumber)+protowire.SizeBytes(size)), seedsNumber, protowire.BytesType)
	// Encoding only fails for text that is not UTF-8, and a command cannot contain such text.
	x.unknownFields, _ = proto.MarshalOptions{}.MarshalAppend(protowire.AppendVarint(b, uint64(size)), s)
}

// EncodedSeeds returns the seeds without decoding them, or nil if the fate predates them.
func (x *Fate) EncodedSeeds() []byte { return bytesField(x.encodedDetails(), seedsNumber) }

// SeedOf is GetSeeds().Of(port) without decoding, because every call to a port needs it.
func (x *Fate) SeedOf(port string) string {
	seeds := x.EncodedSeeds()
	if seeds == nil {
		return ""
	}
	for b := range fields(seeds, overridesNumber) {
		if o, _ := protowire.ConsumeBytes(b); string(bytesField(o, portNumber)) == port {
			return string(bytesField(o, seedNumber))
		}
	}
	return port
}

func bytesField(message []byte, number protowire.Number) (value []byte) {
	for b := range fields(message, number) {
		value, _ = protowire.ConsumeBytes(b)
	}
	return value
}

// Of returns a port's seed, or "" if the port uses the message ID.
func (x *DeliverySeeds) Of(port string) string {
	if x == nil {
		return ""
	}
	for _, o := range x.Overrides {
		if o.Port == port {
			return o.Seed
		}
	}
	return port
}

// Set overrides a port's seed.
func (x *DeliverySeeds) Set(port, seed string) {
	for _, o := range x.Overrides {
		if o.Port == port {
			o.Seed = seed
			return
		}
	}
	x.Overrides = append(x.Overrides, &DeliverySeeds_Override{Port: port, Seed: seed})
}
