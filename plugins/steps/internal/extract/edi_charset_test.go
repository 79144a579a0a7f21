package extract

import "testing"

func TestEDIFACTValuesFollowTheDeclaredCharset(t *testing.T) {
	for _, c := range [][3]string{
		{"UNOC", "M\xfcller", "Müller"},
		{"UNOC", "Müller", "error: UTF-8, not ISO-8859-1; set encoding to utf-8"},
		{"UNOA", "Müller", "Müller"},
		{"UNOA", "M\xfcller", "error: not valid UTF-8; set encoding"},
		{"UNOD", "\xa3\xf3d\xbc", "Łódź"},
		{"UNOD", "SP\xd3\xa3KA", "SPÓŁKA"}, // also valid UTF-8
		{"UNOD", "Kraków", "error: UTF-8, not ISO-8859-2"},
		{"UNOD", "5 \x80", "error: such as windows-1250"},
		{"UNOE", "\xbc\xd8\xe0", "Мир"},
		{"UNOF", "\xc1\xe8", "Αθ"},
		{"UNOK", "\xddzmir", "İzmir"},
		{"UNOW", "Łódź", "Łódź"},
	} {
		content := "UNB+" + c[0] + ":3+" + c[1] + "+B+260101:1200+1'UNH+1+ORDERS'NAD+" + c[1] + "'UNT+3+1'UNZ+1+1'"
		checkValues(t, with{"format": "edifact"}, content, map[string]string{"NAD1": c[2], "UNB2": c[2]})
	}
}
