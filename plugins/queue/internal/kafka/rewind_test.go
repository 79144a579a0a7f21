package kafka

import "testing"

func TestOnlyAnOffsetWithoutMetadataStartsAReplay(t *testing.T) {
	begin := func(at storedOffset) *partitionState {
		r := &receiver{over: t.Context(), parts: map[int32]*partitionState{}}
		if err := r.begin(t.Context(), nil, map[int32]storedOffset{0: at}); err != nil {
			t.Fatal(err)
		}
		return r.parts[0]
	}
	if p := begin(storedOffset{7, "the member ID that earlier releases store"}); p.rewound != 0 {
		t.Error("an upgrade starts a replay")
	}
	for _, offset := range []int64{noOffset, 7} {
		p := begin(storedOffset{offset: offset})
		if p.rewound == 0 || p.marked {
			t.Errorf("offset %d: the reset is not stored before the first offer", offset)
		}
		p.rewound = 42
		if next := begin(storedOffset{8, p.layout()}); next.rewound != 42 {
			t.Errorf("the next consumer has the time %d, want the stored one", next.rewound)
		}
	}
}
