package bincopy

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
)

func TestPushedProgramSurvivesAPowerCut(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		_, sum := install(t, "one")
		must(t, newStore(t, d.Dir, 2*reserve).Put(sum, "program", 3, strings.NewReader("one"), true))
		d.Cut(t)
		s := newStore(t, d.Dir, 2*reserve)
		wantContent(t, s.Path(sum, "program"), "one")
		if !s.IsPushed(sum) {
			t.Error("the program is no longer marked as pushed")
		}
	})
}
