package jq

import "testing"

func TestAbbreviationsAreReadInTheNamedZone(t *testing.T) {
	for text, want := range map[string]string{
		"2027-06-18 07:47 CEST": `"2027-06-18T05:47:00Z"`,
		"2027-10-31 02:30 CEST": `"2027-10-31T00:30:00Z"`,
		"2027-10-31 02:30 CET":  `"2027-10-31T01:30:00Z"`,
		"2027-06-18 07:47 GMT":  `"2027-06-18T07:47:00Z"`,
		"2027-06-18 07:47 PDT":  "error: does not use PDT",
	} {
		check(t, `strptime("%F %R %Z"; "Europe/Berlin") | todate`, `"`+text+`"`, want)
	}
	check(t, `strptime("%R %z %Z") | .[3]`, `"07:47 +0200 CEST"`, "5")
	check(t, `strptime("%F %Z") | todate`, `"0001-01-01 UTC"`, `"0001-01-01T00:00:00Z"`)
}

func TestMisreadTimesFail(t *testing.T) {
	for source, advice := range map[string]string{
		`"07:47 CEST" | strptime("%R %Z") | strftime("%R")`:      "name the zone",
		`"08.12.27" | strptime("%d.%m.%Y") | strftime("%y%m%d")`: "use %y",
		`1798902831000 | todate[:5]`:                             "divide milliseconds",
		`1798902831000 | gmtime[0]`:                              "divide milliseconds",
	} {
		check(t, source, "null", "error: "+advice)
	}
}

func TestNoMillisecondChanges(t *testing.T) {
	const source = `"%FT%T.%fZ" as $format | [.[] + (range(1000; 2000) | tostring[1:]) + "000Z" | . as $text
		| (fromdate | ., gmtime, . + 1 - 1), (strptime($format) | ., mktime) | strftime($format) | select(. != $text)]`
	check(t, source, `["2027-01-05T10:00:59.", "1969-12-31T23:59:01.", "9999-12-31T23:59:58."]`, "[]")
}

func TestDateDoesNotChangeWithoutAZone(t *testing.T) {
	const refused = "error: name the zone"
	for source, want := range map[string]string{
		`fromdate | strftime("%F")`:                                refused,
		`fromdate + 86400 * 30 | strftime("%F")`:                   refused,
		`strptime("%FT%T%z") | strftime("%d.%m.%Y")`:               refused,
		`.[:10] | strptime("%F"; "Europe/Paris") | strftime("%F")`: refused,
		`"1969-03-01T20:00:00-05:00" | fromdate | strftime("%F")`:  refused,
		`fromdate | strftime("%F %R"), strftime("%Y"), todate`:     `"2027-02-28 23:00" "2027" "2027-02-28T23:00:00Z"`,
		`"2027-03-01T12:00:00+01:00" | fromdate | strftime("%F")`:  `"2027-03-01"`,
	} {
		check(t, source, `"2027-03-01T00:00:00+01:00"`, want)
	}

	p, _ := Compile(`fromdate | strftime("%F")`, Options{})
	resultsOf(p, `"2027-03-01T00:00:00+01:00"`)
	if got := resultsOf(p, `"2027-02-28T23:00:00Z"`); got != `"2027-02-28"` {
		t.Errorf("the next record got %s", got)
	}
}
