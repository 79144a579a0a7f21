package view

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func TestConditionMatchesAFormerName(t *testing.T) {
	renames := ledger.RenamesOf(&pb.State{NameSpans: []*pb.NameSpan{{Name: "hr.old", Location: "shop.new"}}})
	record := &tracking.Record{Steps: []tracking.Entry{{Location: "hr.old"}}}
	for _, tt := range []struct {
		filter api.MessageFilter
		want   bool
	}{
		{api.MessageFilter{Where: `location == "hr.old"`}, true},
		{api.MessageFilter{Where: `location in ['hr.old']`, Application: "shop"}, true},
		{api.MessageFilter{Where: `location == "shop.new"`}, true},
		{api.MessageFilter{Where: `location != "hr.old"`}, false},
		{api.MessageFilter{Where: `location != "shop.new"`}, false},
		{api.MessageFilter{Where: `location == "hr.old"`, Application: "hr"}, false},
		{api.MessageFilter{Where: `location == "hr.old"`, State: api.MessageSuspended}, false},
	} {
		h, err := newHistoryMatcher(tt.filter, renames)
		if err != nil {
			t.Fatal(err)
		}
		got, err := h.matches(api.Message{Location: "shop.new", State: api.MessageSuspended}, record)
		if got != tt.want || err != nil {
			t.Errorf("%+v: got %t, %v; want %t", tt.filter, got, err, tt.want)
		}
	}
}
