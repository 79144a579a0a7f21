package kept

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
)

func TestEachChangeSurvivesAPowerCut(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		s := open(t, d.Dir, 1<<20)
		afterCut := func(err error) []Item {
			if err != nil {
				t.Fatal(err)
			}
			d.Cut(t)
			s = open(t, d.Dir, 1<<20)
			return s.Items("record")
		}
		put(t, s, "a", inline("content"))
		afterCut(nil)
		if _, c, err := s.Find(t.Context(), "record", "a"); err != nil || string(c.GetParts()[0].GetInline()) != "content" {
			t.Fatalf("after Put: got %v (%v)", c, err)
		}
		if items := afterCut(s.Confirm("record", "a")); len(items) != 1 || !items[0].Known {
			t.Errorf("after Confirm: got %v", items)
		}
		if items := afterCut(s.Remove(t.Context(), "record", "a")); len(items) > 0 {
			t.Errorf("after Remove: got %v", items)
		}
	})
}
