package jq

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

const mixedOrder = `{"amount":"5000.00","date":"08.12.27","text":"1 2","lines":[{"qty":2},{"note":"gate 3"},{"qty":5}]}`

func TestChecksCannotBeCaught(t *testing.T) {
	checks := map[string]string{
		`.lines | map(select(.qty > 0))`: "cannot compare",
		`.lines | min_by(.qty)`:          "cannot compare",
		`.amount | abs`:                  "cannot compare",
		`.amount * 2`:                    "cannot calculate",
		`.lines | map({n: .qty[]?})`:     "has no value",
		`{n: (.text | scan("[0-9]"))}`:   "has 2 values",
		`.amount + .amount`:              "cannot calculate",
		`"false" | not`:                  "count as true",
		`.date | strptime("%d.%m.%Y")`:   "four digits",
		`1798902831000 | todate`:         "milliseconds",
		`1.5 | until(false; . * .)`:      "limit of 1000 digits",
	}
	for _, construct := range []string{
		`(%s)?`, `[(%s)?]`, `(%s)? // []`, `try (%s) catch 0`, `try (%s) catch error("own")`, `try (%s) catch halt`,
		`first((%s)?, 1)`, `[limit(1; (%s)?, 1)]`, `isempty((%s)?)`, `label $out | try (%s) catch break $out`,
		`1, (%s)?`, `. as {$amount} ?// $other | if $amount then (%s) else 0 end`,
	} {
		for source, reason := range checks {
			source = fmt.Sprintf(construct, source)
			check(t, source, mixedOrder, "error: "+reason)
			check(t, source, mixedOrder, "error: cannot catch this check")
		}
	}
	if got := evaluate(`.amount > 1`, mixedOrder); strings.Contains(got, "catch") {
		t.Errorf("got %q for a program that catches nothing", got)
	}
}

func TestOwnErrorsCanBeCaught(t *testing.T) {
	for _, source := range []string{
		`.text | tonumber`, `.missing | abs`, `.missing | sort`, `.missing | floor`, `.missing * 2`, `.amount * .missing`,
		`.amount - 1`, `1 / (.lines[0].qty - 2)`, `required(.missing)`, `error("own")`, `.date | fromdate`, `.date | strptime("%F")`,
	} {
		check(t, "("+source+`)? // "caught"`, mixedOrder, `"caught"`)
	}
}

func TestCaughtCheckIsLocatedAndSparesTheNextRecord(t *testing.T) {
	for _, source := range []string{
		".lines |\nmap(select(.qty > 0))?\n// (try error(\"own\") catch [])",
		".lines[] |\n(.qty > 0)?",
	} {
		p, err := Compile(source, Options{})
		if err != nil {
			t.Fatal(err)
		}
		s, _ := jsonscan.New(strings.NewReader(mixedOrder), nil)
		first, _ := s.NextSignificant()
		record, _ := p.Read(s, first)
		for _, err = range p.Run(record, 1) {
			continue
		}
		f, failed := errors.AsType[*Failure](err)
		if !failed {
			t.Fatalf("%s: got %v, want a failure", source, err)
		}
		if p.Locate(t.Context(), f, record, 1); f.Lines != "line 2" || f.Path.String() != ".lines[1]" {
			t.Errorf("%s: got %q at %s, want line 2 at .lines[1]", source, f.Lines, f.Path)
		}
		if got := resultsOf(p, `{"lines":[{"qty":1}]}`); strings.HasPrefix(got, "error") {
			t.Errorf("%s: the next record got %s", source, got)
		}
	}
}
