package credential

import "testing"

func TestURLsWithQuotes(t *testing.T) {
	for _, c := range []struct {
		text, want string
		warns      bool
	}{
		{`http://h/x?$filter='a'&api_key=K`, "http://h/x?***", true},
		{`http://h/x?$filter=n eq "a"&api_key='K'`, "http://h/x?***", true},
		{`http://h/x?user%5Bpass%5D=K`, "http://h/x?***", true},
		{`http://h/o('a')/hook/0123456789abcdefghijk`, "http://h/o('a')/hook/***", true},
		{`http://h/x?f='a'&key='${secret:k}'`, "http://h/x?***", false},
		{`["http://h/x?f='a'","b"]`, `["http://h/x?***","b"]`, false},
	} {
		if got, warns := HideURLs(c.text), InURL(c.text); got != c.want || warns != c.warns {
			t.Errorf("%s: got %s, %t; want %s, %t", c.text, got, warns, c.want, c.warns)
		}
	}
}
