package csvfile

import (
	"strings"
	"testing"
)

func TestLooseQuotesDoNotMergeRecords(t *testing.T) {
	for _, records := range []string{
		"1,\"Big\" box,5\n2,nail,6\n3,\"nut, small\",7\n",
		"1,\"open,5\r\n2,\"nut\",7\r\n",
		"1,\"pen 12\"\",5\n2,\"nut\",7\n",
		"1,box,\"5\n2,nail,6\n",
		"1,box,\"5\" each\n",
		"1,box,\"5",
	} {
		rows, err := readAll(strings.NewReader("id,name,qty\n"+records), Settings{Header: new(true), LooseQuotes: true})
		if err == nil || !strings.Contains(err.Error(), "line 2: a quoted field") {
			t.Errorf("%q: got %q, %v; want a quoting error on line 2", records, rows, err)
		}
	}
}

func TestLooseQuotesAcceptUnambiguousFields(t *testing.T) {
	for field, want := range map[string]string{
		`12" pen`:            `12" pen`,
		`"a "big" box; red"`: `a "big" box; red`,
		"\"a \"\"b\"\"\nc\"": "a \"b\"\nc",
		`""`:                 "",
	} {
		rows, err := readAll(strings.NewReader("a;b;c\r\n"+field+";\"x\ny\";"+field+"\r\n"), Settings{Header: new(true), LooseQuotes: true})
		if err != nil || len(rows) != 2 || rows[1][0] != want || rows[1][2] != want {
			t.Errorf("%s: got %q, %v; want %q", field, rows, err, want)
		}
	}
}
