package amqp10

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/Azure/go-amqp"
)

const streamStart = "AMQP\x00\x01\x00\x00"

func frameOf(body ...[]byte) []byte {
	all := slices.Concat(body...)
	return slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(frameHeader+len(all))), []byte{2, 0, 0, 0}, all)
}

func FuzzEnveloper(f *testing.F) {
	short := slices.Concat(transferDescriptors[0], []byte{list8, 2, 1, 0x43})
	long := slices.Concat(transferDescriptors[1], []byte{list32, 0, 0, 0, 5, 0, 0, 0, 1, 0x43})
	for _, seed := range [][]byte{nil, frameOf(short), frameOf(long[:14]), frameOf(transferFrame, []byte{list8, 200}), make([]byte, 2*maxTransferPrefix)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		// As frames, the data may be refused, but must not cause a panic or a loop.
		_, _ = io.Copy(io.Discard, newEnveloper(strings.NewReader(streamStart+string(data))))

		others := slices.Concat([]byte(streamStart+streamStart), frameOf(), frameOf(flowFrame, data))
		section := slices.Concat(dataSection, binary.BigEndian.AppendUint32(nil, uint32(len(data))), data)
		in := slices.Concat(others, frameOf(short, data), frameOf(long, data))
		want := slices.Concat(others, frameOf(short, section), frameOf(long, section))
		if err := iotest.TestReader(newEnveloper(iotest.HalfReader(bytes.NewReader(in))), want); err != nil {
			t.Error(err)
		}
	})
}

func TestUndecodableMessageKeepsItsBytes(t *testing.T) {
	start, err := (&amqp.Message{Properties: &amqp.MessageProperties{MessageID: "m-1"}}).MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	char := slices.Concat(valueSection, []byte{0x73, 0, 0, 0, 'A'})
	m := received(&amqp.Message{Data: [][]byte{start, char}}, "a")
	dead := toAMQP(m)
	if m.ID != "m-1" || !bytes.Equal(dead.GetData(), slices.Concat(start, char)) {
		t.Errorf("got the ID %q and the dead letter %x", m.ID, dead.GetData())
	}
	var b broker
	if b.Decode(m).Unfit == nil || b.Decode(fromAMQP(dead, "dead")).Unfit == nil {
		t.Error("the message or its dead letter counts as readable")
	}
}

func TestBodiesThatCannotBeConvertedAreUnfit(t *testing.T) {
	b := broker{cfg: Config{JSON: true}}
	for reason, m := range map[string]*amqp.Message{
		"two keys": {Value: map[any]any{"1": "a", int64(1): "b"}},
		"NaN":      {Value: []any{math.NaN()}},
	} {
		if err := b.Decode(fromAMQP(m, "a")).Unfit; err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("got %v, want %q", err, reason)
		}
	}
}
