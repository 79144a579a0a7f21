package jq

import (
	"errors"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

// Each program raises its own result, so Locate finds a line only if the traced copy computes the same.
func TestTracingKeepsTheMeaningOfAProgram(t *testing.T) {
	programs := append([]string{
		`first(.lines[]), limit(2; .lines[].n)`, `label $out | .lines[] | if .n > 1 then break $out end`, `path(.lines[].n | values)`,
		`try error({a: 1}) catch .a`, `.sku.x? // "none"`, `.lines[] as [$n] ?// {$n} | $n`, `def f($x; g): $x + g; f(1; .qty)`,
		`@base64 "a\(.sku)"`, `foreach .lines[] as $l (0; . + $l.n; [., -$l.n])`, `$ENV.HOME, $record`, `.sku | sub("(?<x>.)"; "\(.x)!")`,
		`"0" * .qty, -.qty * 1.10, {a: (.sku | test("x"))}`, `(.sku | ascii_downcase) + .sku`,
	}, edits...)
	for _, options := range []Options{{}, {Review: true}} {
		for _, source := range programs {
			p, err := Compile("["+source+"] |\nerror", options)
			if err != nil {
				t.Fatal(source, err)
			}
			s, _ := jsonscan.New(strings.NewReader(order), nil)
			first, _ := s.NextSignificant()
			record, _ := p.Read(s, first)
			for _, err := range p.Run(record, 1) {
				f, _ := errors.AsType[*Failure](err)
				if p.Locate(t.Context(), f, record, 1); f.Lines != "line 2" {
					t.Errorf("%s, %+v: got %v, want line 2", source, options, f)
				}
			}
		}
	}
}

func TestUndefinedNamesHaveALine(t *testing.T) {
	check(t, ".a |\nmapp(\n.b)", "1", "error: line 2: function not defined: mapp/1")
	check(t, ".a |\n\n$x", "1", "error: line 3: variable not defined: $x")
}
