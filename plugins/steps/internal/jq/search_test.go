package jq

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

// checkLikeGojq compares a program's results with those of gojq's own functions. Its objects must have sorted keys.
func checkLikeGojq(t *testing.T, source string, input any) {
	t.Helper()
	source = "[try (" + source + ") catch .] | tojson"
	want, err := compileSnippet(source)(input, nil, nil)
	if err != nil {
		t.Fatalf("%s: %v", source, err)
	}
	text, _ := json.Marshal(input)
	var got string
	if err := json.Unmarshal([]byte(evaluate(source, string(text))), &got); err != nil || got != want {
		t.Errorf("%s on %.300s:\n got %.500s (%v)\nwant %.500s", source, text, got, err, want)
	}
}

func randomText(intN func(int) int, pieces []string, count int) (text string) {
	for range count {
		text += pieces[intN(len(pieces))]
	}
	return text
}

func TestRegularExpressionsMatchGojq(t *testing.T) {
	g := tooltest.NewGenerator(t)
	atoms := []string{`a`, `é`, `.`, `b*`, `a*?`, `\\s+`, `^`, `$`, `(a)?`, `(?<n>[^a]*)`, `(|é)`, `|`, `(?m:^)`, `[a😀]+`}
	calls := []string{
		`match(%s; %s)`, `match([%s, %s])`, `scan(%s; %s)`, `splits(%s; %s)`, `split(%s; %s)`, `sub(%s; "<\(.n)>"; %s)`, `gsub(%s; "-"; %s)`,
		`gsub(%s; "1", "2"; %s)`, `gsub(%s; .n; %s)`, `gsub(%s; .n | values | ., select(. == "b"); %s)`, `gsub(%s; empty; %s)`, `gsub(%s; 1; %s)`,
	}
	flags := []string{`null`, `""`, `"g"`, `"g"`, `"gi"`, `"mg"`, `"x"`}
	for range testsize.Pick(t, 150, 1000) {
		re := `"` + randomText(g.IntN, atoms, g.IntN(4)) + `"`
		text := randomText(g.IntN, []string{"a", "A", "b", "é", "😀", " ", "\n"}, g.IntN(12))
		checkLikeGojq(t, fmt.Sprintf(calls[g.IntN(len(calls))], re, flags[g.IntN(len(flags))]), text)
	}
	for _, source := range []string{`match("a"), scan("."), splits("a"), sub("a"; "b"), gsub("a"; "b")`, `match("(")`, `match(1)`, `match("a"; 1)`, `splits("a"; 1)`} {
		checkLikeGojq(t, source, "banana")
		checkLikeGojq(t, source, nil)
	}
}

func TestSlicesAndJoinsMatchGojq(t *testing.T) {
	g := tooltest.NewGenerator(t)
	for range 100 {
		text := randomText(g.IntN, []string{"a", "é", "😀"}, []int{127, 128, 256, g.IntN(600)}[g.IntN(4)])
		bounds := fmt.Sprintf(`(%d, 0, 128, -3, null) as $i | (%d, 256, -1, null) as $j | `, g.IntN(700), g.IntN(700))
		checkLikeGojq(t, bounds+`.[$i:$j], {t: ("b" + .)}.t[$i:$j], (., "ab")[($i, 1):($j, 2)], (explode | .[$i:$j], path(.[$i:$j]))`, text)
	}
	checkLikeGojq(t, `(. + "a") as $a | ($a + "b") as $b | $a + "c", $b + "d", $b + "e", $a, $b`, strings.Repeat("x", 5000))
}

func TestSlicesInALoopShareAnIndex(t *testing.T) {
	p, _ := Compile(`[range(0; length; 80) as $i | .[$i:$i + 80]] | length`, Options{})
	if got := resultsOf(p, `"`+strings.Repeat("é", 8000)+`"`); got != "100" || p.texts.next != 1 {
		t.Errorf("got %s slices with %d indexes, want 100 with 1", got, p.texts.next)
	}
}
