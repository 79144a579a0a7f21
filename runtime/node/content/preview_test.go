package content

import (
	"maps"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestSelectionKeepsAPartWhoseItemDoesNotMatch(t *testing.T) {
	const id = "0199a0b0-0000-7000-8000-000000000001"
	properties := map[string]string{itemcontext.ParentID: id, itemcontext.Part: "1"}
	item := &api.Message{ID: id, Key: "a.csv"}
	part := &api.Message{ID: pipeline.PartID(id, 0), Key: "a.csv#1", Context: properties}
	replacement := &api.Message{ID: id, Key: "resend:" + id, Context: map[string]string{"fairlead.replaces": "a"}}
	correctedCopy := &api.Message{ID: id, Key: "resend:" + id, Context: map[string]string{"fairlead.replaces": "a", "fairlead.resend_of": "b"}}
	for name, test := range map[string]struct {
		matches []*api.Message
		want    map[string]string
	}{
		"only the part":  {[]*api.Message{part}, map[string]string{id: part.ID}},
		"part first":     {[]*api.Message{part, item}, map[string]string{id: id}},
		"item first":     {[]*api.Message{item, part}, map[string]string{id: id}},
		"replacement":    {[]*api.Message{replacement}, map[string]string{id: id}},
		"corrected copy": {[]*api.Message{correctedCopy}, nil},
		"copy":           {[]*api.Message{{ID: id, Key: "resend:" + id}}, nil},
		"part of a copy": {[]*api.Message{{ID: part.ID, Key: "resend:" + id + "#1", Context: properties}}, nil},
	} {
		s := selection{byItem: map[string]string{}}
		for _, m := range test.matches {
			if err := s.add(m); err != nil {
				t.Fatal(err)
			}
		}
		if !maps.Equal(s.byItem, test.want) {
			t.Errorf("%s: got %v, want %v", name, s.byItem, test.want)
		}
	}
}
