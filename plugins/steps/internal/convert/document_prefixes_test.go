package convert

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestAPrefixNeverChangesAKeySilently(t *testing.T) {
	const bizTalk, ubl = `<ns0:O xmlns:ns0="u"><Id>1</Id></ns0:O>`, `<O xmlns="u" xmlns:b="v" xmlns:c="w"><b:Id c:k="2">1</b:Id></O>`
	for _, c := range []struct{ input, remedy, with, want string }{
		{bizTalk, `set namespace: "u"`, `namespace: "u"`, `{"O":{"Id":"1"}}`},
		{bizTalk, `set namespaces: {ns0: "u"}`, `namespaces: {ns0: "u"}`, `{"ns0:O":{"Id":"1"}}`},
		{ubl, `set namespaces: {b: "v", c: "w"} and namespace: "u"`, `namespaces: {b: "v", c: "w"}, namespace: "u"`, `{"O":{"b:Id":{"@c:k":"2","#text":"1"}}}`},
	} {
		in := steptest.Input{Content: []byte(c.input)}
		if _, err := run(t, "from: xml, to: json", in); err == nil || !strings.Contains(err.Error(), c.remedy) {
			t.Errorf("%s: got %v, want the remedy %s", c.input, err, c.remedy)
		}
		if out, err := run(t, "from: xml, to: json, "+c.with, in); err != nil || strings.TrimSpace(string(out.Content)) != c.want {
			t.Errorf("%s: got %s, %v; want %s", c.with, out.Content, err, c.want)
		}
	}
}
