package objects_test

import (
	"fmt"
	"testing"

	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
)

func TestListingsPerPoll(t *testing.T) {
	for name, test := range map[string]struct{ crowded, denied, want string }{
		"deep prefix":        {want: "[ListAll]"},
		"many other names":   {crowded: "in/x/1/", want: "[ListAll]"},
		"large archive":      {crowded: "in/done/", want: "[List ListAll]"},
		"large exclusion":    {crowded: "in/old/", want: "[List ListAll]"},
		"below max_depth":    {crowded: "in/x/1/deep/", want: "[List List List List]"},
		"delimiter required": {denied: "ListAll", want: "[List List List List]"},
	} {
		t.Run(name, func(t *testing.T) {
			withStore(t, func(t *testing.T, s *memStore) {
				for _, key := range []string{"a", "x/1/b", "x/2/c", "x/2/deep/d", "done/e", "old/f", "/g", "../h"} {
					s.set("in/"+key+".txt", "x", nil)
				}
				for i := range 1000 {
					s.set(fmt.Sprint(test.crowded, i), "x", nil)
				}
				s.deny(test.denied)
				source := newSource(t, s, ot.With(moves, ot.Properties{"max_depth": 2, "pattern": "*.txt", "exclude_directories": []string{"old"}}))
				list(t, source, "a.txt", "x/1/b.txt", "x/2/c.txt")
				delete(s.objects, "in/x/2/c.txt")
				s.calls = nil
				list(t, source, "a.txt", "x/1/b.txt")
				ot.Equal(t, s.calls, test.want)
			})
		})
	}
}

func TestInterruptedDeepListingFails(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		s.loseResponse("ListAll")
		_, err := newSource(t, s, ot.Properties{"max_depth": 1}).List(t.Context())
		wantKind(t, err, "disconnected")
	})
}
