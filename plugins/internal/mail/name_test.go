package mail

import (
	"strings"
	"testing"

	mt "github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
)

func TestPartNamesSeeTheWholeNameInEitherForm(t *testing.T) {
	mail := mt.Multipart("mixed",
		mt.Entity("text/csv; name=U\u0308bersicht.csv", "A"),
		mt.Entity("application/octet-stream; name="+strings.Repeat("я", 200)+".xlsx", "B"),
		mt.Entity("text/csv; name=\u00c4nderung.csv", "C"),
		mt.Entity("text/csv; name=other.csv", "D"))
	options := PartOptions{Split: SplitAttachments, PartNames: []string{"\u00dcbersicht*", "*.xlsx", "A\u0308nderung*"}}
	want := "u1/1:U\u0308bersicht.csv=A u1/2:" + strings.Repeat("я", 87) + ".xlsx=B u1/3:\u00c4nderung.csv=C"
	if got := outcome(t, newSplitSource(t, rawBox(mail), options)); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestShortenedPartNameKeepsItsExtension(t *testing.T) {
	got, _ := open(t, mt.Entity("application/gzip; name="+strings.Repeat("x", 300)+".csv.gz", "A"), ContentParts)
	if want := strings.Repeat("x", 248) + ".csv.gz"; got[0].part.Name != want {
		t.Errorf("got %q, want %q", got[0].part.Name, want)
	}
}
