package jq

import "testing"

const csvRow = `{"net":"100","tax":"19","qty":"9","stock":"10","paid":"false","sent":"TRUE","country":"NO","sum":"1.200,00","fee":"9,50",
	"year":"2027","month":"01","from":"2027-01-31","to":"2027-02-01","zip":"01067","other_zip":"10115"}`

func TestTextAsNumberOrBooleanFails(t *testing.T) {
	for _, source := range []string{
		`.net + .tax`, `.net += .tax`, `.net / .tax`, `.sum + .fee`, `(.net | trim) + (.tax // "0")`, `[.net, "", null, .tax] | add`, `{net, tax} | add`,
		`def amount: if . == "" then "0" else . end; (.net | amount) + (.tax | amount)`,
		`.qty > .stock`, `.stock < "9"`, `[.sum, .fee] | max`, `[{n: .qty}, {n: .stock}] | sort_by(.n)`, `.qty == 9`, `9.0 != .qty`, `.qty | IN(8, 9)`,
	} {
		check(t, source, csvRow, "error: set type: number")
	}
	for _, source := range []string{
		`if .paid then 1 end`, `if false then 1 elif .paid then 2 end`, `select(.paid)`, `.paid | not`, `.paid and true`, `false or .paid`,
		`[.paid] | any`, `[.] | all(.paid)`, `.paid == false`, `.sent == true`,
	} {
		check(t, source, csvRow, "error: set type: boolean")
	}
}

func TestTextAsTextPasses(t *testing.T) {
	for source, want := range map[string]string{
		`.year + "-" + .month, "00" + .year + .month, .year[2:] + .month`:             `"2027-01" "00202701" "2701"`,
		`"0" * (3 - (.qty | length)) + .qty, .year + (1 | tostring)`:                  `"009" "20271"`,
		`def two: ("0" + .)[-2:]; (.qty | two) + (.tax | two)`:                        `"0919"`,
		`def pad: if length < 2 then "0" + . else . end; (.qty | pad) + (.tax | pad)`: `"0919"`,
		`("0" * 2 // "") + .qty, (.qty += "00").qty`:                                  `"009" "900"`,
		`.country + .zip, ([.zip] | add), ([.year, "-", .month] | add)`:               `"NO01067" "01067" "2027-01"`,
		`.from < .to, .zip < .other_zip, .zip == "1067", .zip == 0`:                   `true true false false`,
		`[.qty, .stock] | unique, (group_by(.) | length)`:                             `["10","9"] 2`,
		`.paid == false or .paid == "false", (.country and .sent), .paid // 1`:        `true true "false"`,
	} {
		check(t, source, csvRow, want)
	}
}
