package main

import (
	"strings"
	"testing"
)

func TestJSONOutsidePathIsAccountedFor(t *testing.T) {
	const orders, fails = `"orders":[{"a":1}]`, -1
	for _, step := range []string{"split format: json", "convert from: json, to: csv"} {
		for _, c := range []struct {
			with, input string
			skipped     int64
		}{
			{"orders", `{"errors":[],` + orders + `,"n":1,"head":{}}`, 2},
			{"orders", `{` + orders + `,"rush":{"a":2}}`, fails},
			{"orders, ignore_elements: [head, n]", `{"n":1,` + orders + `,"head":{"x":[1],"y":2}}`, 2},
			{"orders", `{` + orders + `,"returns":[{"a":2}]}`, fails},
			{"orders, on_empty: drop", `{"returns":[{"a":2}],"orders":[]}`, fails},
			{"/0/orders", `[{` + orders + `},{` + orders + `}]`, fails},
			{"d.orders, ignore_elements: ['@r']", `{"@r":[{"a":2},3],"d":{` + orders + `}}`, 2},
			{"orders, ignore_elements: [r]", `{"n":1,` + orders + `}`, fails},
		} {
			out, err := runChain(t, step+", path: "+c.with, c.input)
			if err != nil && (c.skipped != fails || !strings.Contains(err.Error(), "would be lost")) || err == nil && out[0].Records.Skipped != c.skipped {
				t.Errorf("%s, %+v: got %+v, %v", step, c, out, err)
			}
		}
	}
}

func TestXMLOutsideTheRecordsIsAccountedFor(t *testing.T) {
	const order = "<O><id>1</id></O>"
	for _, step := range []string{"split format: xml, path: /R/L/O", "convert from: xml, to: csv, record: O", "convert from: xml, to: json, record: O"} {
		for input, remedy := range map[string]string{
			"<Batch>7</Batch><L><Day>1</Day>" + order + "</L>":          "",
			"<L n='1'/><L>" + order + "</L><L><Day>1</Day></L>":         "",
			"<L>" + order + "<Rush><id>2</id></Rush></L>":               "Rush",
			"<L><Rush id='2'/>" + order + "</L>":                        "Rush",
			"<L><Day>1</Day>" + order + "<Cancel>2</Cancel></L>":        "Cancel, Day",
			"<L><Cancel>2</Cancel><Cancel>3</Cancel>" + order + "</L>":  "Cancel",
			"<L><o>2</o>" + order + "</L>":                              "o",
			"<L>" + order + "</L><Returns><Return>2</Return></Returns>": "Returns",
			"<L><Rush><id>2</id></Rush></L><L>" + order + "</L>":        "Rush",
			"<Head><L><Count>1</Count></L></Head><L>" + order + "</L>":  "Count, Head",

			"<L><Iban>A</Iban>" + order + "</L><L><Iban>B</Iban>" + order + "</L>": "Iban",
			"<L><Iban>A</Iban>" + order + "</L><L><Iban>A</Iban>" + order + "</L>": "",
			"<N>1</N><L cur='EUR'>" + order + "</L><L cur='USD'>" + order + "</L>": "N, cur",
			"<L cur='EUR'>" + order + "</L><L cur='USD'/>":                         "",
			"<L page='1'>" + order + "</L><L page='2'>" + order + "</L>":           "",
			"<L>" + order + "</L><L test='1'>" + order + "</L>":                    "test",
			"<L id='1'>" + order + "</L><L id='7'>" + order + "</L>":               "id",
		} {
			_, err := runChain(t, step, "<R>"+input+"</R>")
			if remedy != "" {
				if err == nil || !strings.Contains(err.Error(), "add "+remedy+" to ignore_elements") {
					t.Errorf("%s, %s: got %v, want it to name %s", step, input, err, remedy)
				}
				_, err = runChain(t, step+", ignore_elements: ["+remedy+"]", "<R>"+input+"</R>")
			}
			if err != nil {
				t.Errorf("%s, %s: %v", step, input, err)
			}
		}
	}
}
