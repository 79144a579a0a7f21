package plaintext

import "testing"

func TestResultsAreValidAndWithinTheirLimits(t *testing.T) {
	for i, c := range [][2]string{
		{Cut("größe", 3), "gr"},
		{Cut("a\xffb", 9), "ab"},
		{Shorten("größe", 7), "größe"},
		{Shorten("größe", 6), "gr..."},
		{Fit("größe", 5), "größe"},
		{Fit("größe", 4), "grö…"},
		{OneLine("a\r\n\u0085b\xff"), "a   b\ufffd"},
		{Printable("a\u202eb\t", '_'), "a_b_"},
	} {
		if c[0] != c[1] {
			t.Errorf("case %d: got %q, want %q", i+1, c[0], c[1])
		}
	}
}
