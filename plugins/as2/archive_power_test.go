package main

import (
	"bytes"
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
)

func TestProofSurvivesAPowerCut(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		p := must(beginProof(d.Dir, smime.Evidence{Content: smime.Text(document)}))
		defer p.close()
		if err := p.commitOriginal("id"); err != nil {
			t.Fatal(err)
		}
		d.Cut(t)
		proofs := archived(d.Dir, originalSuffix)
		if len(proofs) != 1 || !bytes.Contains(must(os.ReadFile(proofs[0])), []byte(document)) {
			t.Errorf("got %q, want one proof with the message", proofs)
		}
	})
}
