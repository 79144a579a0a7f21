package split

import "testing"

func TestXMLWithUnmatchedRecordsIsNotEmpty(t *testing.T) {
	drop := func(path string, ignored ...string) with {
		return with{"path": path, "on_empty": "drop", "namespaces": with{"n": "urn:n"}, "ignore_elements": append([]string{}, ignored...)}
	}
	dropped := []string{"DROPPED the document has no a element at level 2"}
	check(t, "xml", map[string]example{
		"namespace":         {with: drop("/n:r/n:a"), input: `<n:r xmlns:n="urn:n"><a/></n:r>`, err: "but has a there; check path"},
		"spelling":          {with: drop("/r/a"), input: "<r><A/></r>", err: "but has A there; check path, or use *"},
		"after a header":    {with: drop("/r/a", "h"), input: "<r><h/><A/></r>", err: "but has A there"},
		"second parent":     {with: drop("/r/l/a"), input: "<r><l/><l><A/></l></r>", err: "but has A there"},
		"escaped records":   {with: drop("/r/a"), input: "<r><![CDATA[<a/>]]></r>", err: "but has text there"},
		"ignored namespace": {with: drop("/r/a", "n:h"), input: "<r><h/></r>", err: "but has h there"},
		"ignored parent":    {with: drop("/r/l/a", "h"), input: "<r><h/></r>", err: "no l element"},
		"white space":       {with: drop("/r/a"), input: "<r>\n <!-- none -->\n</r>", parts: dropped},
		"header only": {with: drop("/r/a", "h"), input: "<r><h>x<count>0</count></h></r>",
			parts: []string{dropped[0] + ", but has h there"}},
		"mixed namespaces":  {with: drop("/r/n:a"), input: `<r><a xmlns="urn:n"/><a/></r>`, err: "namespace mismatch"},
		"mixed parents":     {with: drop("/r/n:l/a"), input: `<r><l><a/></l><l xmlns="urn:n"><a/></l></r>`, err: "urn:n#l at level 2"},
		"wrong level":       {with: drop("/r/l/a"), input: "<r><l/><a/></r>", err: "has a at level 2"},
		"other parent":      {with: drop("/r/l/a", "h"), input: "<r><h/><m><a/></m><l/></r>", err: "has a at level 3"},
		"header and record": {with: drop("/r/a", "h", "t"), input: "<r><h><a>0</a></h><a/><t/></r>", parts: []string{"<a/>"}},
		"outer headers": {with: drop("/r/l/a", "h", "t"), input: "<r><h><a/></h><l/><t/></r>",
			parts: []string{"DROPPED the document has no a element at level 3"}},
		"other list": {with: drop("/r/l/a"), input: "<r><l/><m><b/></m></r>", err: "<m> is outside the records"},
		"not a name": {with: drop("/r/a", "h/i"), err: "not an element name"},
	})
}
