package ledger

import (
	"bytes"
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func encodeSnapshot(s *pb.State) ([]byte, error) {
	var b bytes.Buffer
	err := copyOf(s).writeTo(&b)
	return b.Bytes(), err
}

func decodeSnapshot(data []byte) (*Machine, error) { return readSnapshot(bytes.NewReader(data)) }

// state returns the copy as one message.
func (c *stateCopy) state() *pb.State {
	s := proto.CloneOf(c.rest)
	for _, r := range c.fates {
		if s.Locations == nil {
			s.Locations = map[string]*pb.Location{}
		}
		l := &pb.Location{Fates: map[string]*pb.Fate{}}
		for _, f := range r.fates {
			l.Fates[f.key] = f.fate
		}
		s.Locations[r.record] = l
	}
	return s
}

// plain returns the state as the first release holds it in memory, with no packed details.
func plain(t *testing.T, s *pb.State) *pb.State {
	t.Helper()
	s = proto.CloneOf(s)
	for _, l := range s.GetLocations() {
		for key, f := range l.GetFates() {
			b, err := f.AppendStored(nil)
			l.Fates[key] = &pb.Fate{}
			if err := errors.Join(err, proto.Unmarshal(b, l.Fates[key])); err != nil || len(b) != f.StoredSize() {
				t.Fatalf("%d bytes, want %d; %v", len(b), f.StoredSize(), err)
			}
		}
	}
	return s
}

// Nodes exchange snapshots during a rolling upgrade, so a snapshot must remain the plain
// protobuf encoding of the whole state, in both directions.
func TestSnapshotIsPlainProtobuf(t *testing.T) {
	m := running(t)
	suspend := suspended("k", "no room")
	suspend.GetSuspend().Name, suspend.GetSuspend().Context = "order.edi", map[string]string{"ftp.name": "order.edi", "ftp.size": "12"}
	suspend.GetSuspend().Attempts = []*pb.Attempt{{AtMs: 1, Port: "p", Error: "550"}, {AtMs: 2, Port: "q", Error: "551"}}
	detailed := intended("kept", "m2", "p")
	detailed.GetIntend().OrderKey, detailed.GetIntend().Likeness, detailed.GetIntend().Content = "customer", 1<<60, 7
	do(t, m, fates("g", "a1", 1, suspend, detailed, intended("plain", "m3", "p"), deliveredTo("plain", "p")))

	written, err := encodeSnapshot(m.State())
	if err != nil {
		t.Fatal(err)
	}
	read := &pb.State{}
	if err := proto.Unmarshal(written[snapshotHeader:], read); err != nil || !proto.Equal(read, plain(t, m.State())) {
		t.Errorf("protobuf reads %v, %v\nwant %v", read, err, plain(t, m.State()))
	}
	whole, err := proto.Marshal(read)
	if err != nil {
		t.Fatal(err)
	}
	got := NewMachine()
	if err := got.decodeState(bytes.NewReader(whole)); err != nil || !proto.Equal(got.State(), m.State()) {
		t.Errorf("of protobuf's bytes the machine reads %v, %v\nwant %v", got.State(), err, m.State())
	}
}

// The test data is a fate as a released version encoded it, field by field.
func TestDetailsMatchReleasedFateFields(t *testing.T) {
	var f pb.Fate
	data := []byte("\x08\x03\x12\x02m1\x1a\x01p\x2a\x04full\x42\x01c\x5a\x01n\x62\x06\x0a\x01k\x12\x01v\x6a\x06\x08\x05\x12\x02p1\x72\x01w\x79\x07\x00\x00\x00\x00\x00\x00\x00\x89\x01\x08\x00\x00\x00\x00\x00\x00\x00\x92\x01\x01a\x98\x01\x02")
	if err := proto.Unmarshal(data, &f); err != nil {
		t.Fatal(err)
	}
	if f.GetReason() != "full" || f.GetOrderKey() != "c" || f.GetName() != "n" || f.GetContext()["k"] != "v" || f.GetAttempts()[0].GetPort() != "p1" ||
		len(f.GetWaived()) != 1 || f.GetWaived()[0] != "w" || f.GetLikeness() != 7 || f.GetContent() != 8 || f.GetKeptOn() != "a" || f.GetSuspensions() != 2 {
		t.Errorf("got %v", &f)
	}
	if back, err := proto.Marshal(&f); err != nil || len(back) != len(data) {
		t.Errorf("written back as %q, %v", back, err)
	}
}
