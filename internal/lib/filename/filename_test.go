package filename

import "testing"

func TestExt(t *testing.T) {
	for name, want := range map[string]string{
		"orders":                "",
		"orders.csv":            ".csv",
		"orders.acme.csv":       ".csv",
		"report.2026.01.csv":    ".csv",
		"orders.gz":             ".gz",
		"orders.json.gz":        ".json.gz",
		"ORDERS.X12.PGP":        ".X12.PGP",
		"orders.acme.tar.gz":    ".tar.gz",
		"orders.tar.gz.pgp":     ".tar.gz.pgp",
		"orders.7z.pgp":         ".7z.pgp",
		"report.2026.01.gz":     ".gz",
		"report.2026.01.csv.gz": ".csv.gz",
		"report.acme_east.gz":   ".gz",
		".profile.gz":           ".gz",
		"a.b/orders.gz":         ".gz",
	} {
		if got := Ext(name); got != want {
			t.Errorf("%s has the extension %q, want %q", name, got, want)
		}
	}
}
