package ledger

import (
	"bytes"
	"errors"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// cut splits the command into n pieces.
func cut(t *testing.T, c *pb.Command, id string, n int) (pieces []*pb.Command) {
	t.Helper()
	data, err := Encode(c)
	if err != nil {
		t.Fatal(err)
	}
	for i := range n {
		from, to := i*len(data)/n, (i+1)*len(data)/n
		pieces = append(pieces, &pb.Command{Kind: &pb.Command_Piece{Piece: &pb.Piece{
			Command: id, Offset: uint64(from), Data: data[from:to], Last: i == n-1,
		}}})
	}
	return pieces
}

func TestChunkedCommandAppliesOnLastPiece(t *testing.T) {
	m := NewMachine()
	for i, p := range cut(t, deploy(1, "g"), "x", 3) {
		if m.version() != 0 {
			t.Fatalf("deployed before piece %d", i)
		}
		if i == 2 { // the replica continues from a snapshot
			data, err := encodeSnapshot(m.State())
			if err == nil {
				m, err = decodeSnapshot(data)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := m.Apply(uint64(i+1), p); err != nil {
			t.Fatal(err)
		}
	}
	whole := NewMachine()
	if err := whole.Apply(3, deploy(1, "g")); err != nil {
		t.Fatal(err)
	}
	got, _ := encodeSnapshot(m.State())
	want, _ := encodeSnapshot(whole.State())
	if !bytes.Equal(got, want) {
		t.Errorf("in pieces:\n%v\nwhole:\n%v", m.State(), whole.State())
	}
}

func TestInvalidPiecesAreRejected(t *testing.T) {
	one, other := cut(t, deploy(1, "one"), "x", 3), cut(t, deploy(1, "other"), "y", 2)
	for name, c := range map[string]struct {
		before []*pb.Command
		then   *pb.Command
	}{
		"the first is missing":           {nil, one[1]},
		"one between is missing":         {one[:1], one[2]},
		"duplicate piece":                {one[:2], one[1]},
		"interrupted by another command": {[]*pb.Command{one[0], other[0]}, one[1]},
		"after the command was whole":    {one, one[2]},
	} {
		t.Run(name, func(t *testing.T) {
			m := NewMachine()
			for i, p := range c.before {
				if err := m.Apply(uint64(i+1), p); err != nil {
					t.Fatal(err)
				}
			}
			if err := m.Apply(9, c.then); !errors.Is(err, ErrStale) {
				t.Errorf("Apply = %v, want ErrStale", err)
			}
		})
	}
	m := NewMachine()
	inner := cut(t, other[0], "z", 1)
	if err := m.Apply(1, inner[0]); !errors.Is(err, ErrIllegal) {
		t.Errorf("pieces within pieces: %v, want ErrIllegal", err)
	}
}
