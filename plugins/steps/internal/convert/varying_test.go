package convert

import "testing"

func TestAnObjectCannotTakeThePlaceOfAValue(t *testing.T) {
	const (
		table   = "from: json, to: csv, "
		refused = `error: field "n" is a column`
	)
	for _, c := range []conversion{
		{xmlToJSON + "types: {n: number}", `<n c="EUR">7</n>`, `error: add "n/@c: string" to types`},
		{xmlToJSON + "types: {n: number, n/@c: string}", `<n c="EUR">7</n>`, `{"n":{"@c":"EUR","#text":7}}`},
		{xmlToJSON + "types: {n: number, n/@c: string}", `<n>7</n>`, `{"n":{"#text":7}}`},
		{xmlToJSON + "types: {n: number}", `<n xmlns:x="u" ` + xsi + ` xsi:type="x:int" xsi:nil="false">7</n>`, `{"n":7}`},
		{xmlToJSON + "types: {n: string}", `<n ` + xsi + ` xsi:nil="true"/>`, `{"n":null}`},
		{xmlToJSON + "varying_shapes: keep, types: {n: number}", `<n c="EUR">7</n>`, `{"n":{"@c":"EUR","#text":7}}`},
		{xmlToJSON + "varying_shapes: keep, types: {n: number, n/@c: string}", `<n>7</n>`, `{"n":7}`},

		{table, `[{"n":5},{"n":{"v":7}}]`, refused},
		{table, `[{"n":{"v":7}},{"n":5}]`, refused},
		{table + "varying_shapes: keep", `[{"n":5},{"n":{"v":7}}]`, "n,n.v\n5,\n,7"},
		{table + "fields: [{name: n, optional: true}]", `[{"n":{"v":7}}]`, refused},
		{table + "fields: [{name: n.v, optional: true}]", `[{"n":5},{"n":{"v":7}}]`, "n,n.v\n5,\n,7"},
		{table, `[{"i":1,"n":null},{"i":2,"n":{"v":7}}]`, "i,n,n.v\n1,,\n2,,7"},
		{table, `[{"n":5,"n.v":7}]`, "n,n.v\n5,7"},
		{"from: xml, to: csv", `<l><r><n>5</n></r><r><n><v>7</v></n></r></l>`, refused},
		{"from: xml, to: csv", `<l><r><n>5</n></r><r><n c="EUR">7</n></r></l>`, "n,n.c\n5,\n7,EUR"},
	} {
		c.check(t)
	}
}
