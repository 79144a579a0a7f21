package xmltree

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

// valueOf returns an expression's value and the work that it took.
func valueOf(t *testing.T, doc, source string) (string, int) {
	t.Helper()
	tree, err := load(doc)
	if err != nil {
		t.Fatal(err)
	}
	x, err := Compile(source, nil)
	if err != nil {
		t.Fatalf("%s: %v", source, err)
	}
	e := &evaluation{Tree: tree, ctx: t.Context()}
	value, _, err := x.run(e)
	if err != nil && !errors.Is(err, errAmbiguous) { // the value is then that of the first node
		t.Fatalf("%s: %v", source, err)
	}
	return value, e.work
}

const sample = `<?app v1?><O k="1" xml:lang="de-AT"><a>1</a><b>Two</b><a>3</a><div>+4</div></O>`

var results = map[string]string{
	"not(count(/O/Error))":              "true",
	"not(string(/O/X))":                 "true",
	"/O/b | /O/a":                       "1",
	"/O/div/preceding-sibling::*":       "1",
	"/O/div/preceding-sibling::*[1]":    "3",
	"sum(/O/*)":                         "NaN",
	"O/div div 8":                       "0.5",
	"1 div round(-0.2)":                 "-Infinity",
	"number('Infinity')":                "NaN",
	"/O/@k/following::*":                "1",
	"/processing-instruction('app')":    "v1",
	"count(//a[lang('DE')])":            "2",
	"string-join(reverse(//a), '-')":    "3-1",
	"count(/O/(a, b))":                  "3",
	"replace(//b, '(T)w', '$1o')":       "Too",
	"//*[matches(., '^T')]":             "Two",
	"ends-with(lower-case(//b), 'two')": "true",
}

func TestResults(t *testing.T) {
	for source, want := range results {
		if got, _ := valueOf(t, sample, source); got != want {
			t.Errorf("%s: got %q, want %q", source, got, want)
		}
	}
}

func TestCommonExpressionsTakeLinearWork(t *testing.T) {
	const records = 3000
	doc := "<a>" + strings.Repeat("<b><c>1</c></b>", records) + "</a>"
	for _, source := range []string{
		"/a/b[last()]/c", "//b[position() = last() - 1]", "(//c)[last()]", "//b[c = 1][last()]", "//b[position() = count(/a/b)]",
		"//b[not(following-sibling::b)]", "//b[c = preceding-sibling::b[1]/c]", "//b[c = /a/b[last()]/c]",
		"//b/following-sibling::b", "//c/preceding::c", "//c/following::c", "//b != //c", "//b < //c", "//b | //c",
	} {
		if _, work := valueOf(t, doc, source); work > 30*records {
			t.Errorf("%s: %d units of work per record", source, work/records)
		}
	}
}

// productions is a grammar of XPath 1.0. The first two choices of each symbol end the recursion.
// Numbers stay short binary fractions, because xmllint prints others with fewer digits.
var productions = map[string][]string{
	"V": {"N", "S", "B", "P", "P", "Q"},
	"Q": {"//@k", "@k", "P/@*", "(P | Q)", "(Q)[N]", "Q/ancestor-or-self::node()", "Q/descendant-or-self::node()"},
	"P": {"//T", "X::T", "P/X::T", "P/X::T[V]", "//T[V]", "P/X::T[B][N]", "P/X::T[N][B]", "(P | P)", "(P)[N]", "P//T", "P/..", "P/X::T[last()]", "P/X::T[position() C N]"},
	"T": {"*", "a", "b", "node()", "*", "text()", "comment()", "processing-instruction()"},
	"X": slices.Sorted(maps.Keys(axes)),
	"C": {"=", "!=", "<", "<=", ">", ">="},
	"N": {"1", "2", "0", "-1.5", "count(P)", "count(Q)", "sum(P/@k)", "number(P/@k)", "N + N", "N - N * N", "N div 2", "N div 0", "N mod N", "round(N)", "floor(N)", "ceiling(N)", "string-length(V)", "number(B)"},
	"S": {"'1'", "''", "'x'", "string(V)", "name(P)", "local-name(Q)", "concat(V, V)", "substring(V, N)", "substring(V, N, N)", "substring-before(V, S)", "substring-after(V, S)", "normalize-space(V)", "translate(V, 'x1x2', 'yz')"},
	"B": {"true()", "false()", "not(V)", "boolean(V)", "(V C V)", "(P C V)", "(Q C P)", "(V and V or V)", "contains(V, V)", "starts-with(V, S)"},
}

var symbol = regexp.MustCompile(`[A-Z]`)

func generate(g tooltest.Generator, pattern string, depth int) string {
	return symbol.ReplaceAllStringFunc(pattern, func(s string) string {
		choices := productions[s]
		if depth <= 0 && !strings.Contains("TXC", s) {
			choices = choices[:2]
		}
		return generate(g, g.Pick(choices...), depth-1)
	})
}

func generateElement(g tooltest.Generator, depth int) string {
	name, content := g.Pick("a", "b"), g.Pick("", "1", "2", " 2.5 ", "x", "é  x", "<!--1-->", "<?p 2?>")
	for range min(depth, 1) * (1 + g.IntN(3)) {
		content += generateElement(g, g.IntN(depth))
	}
	return fmt.Sprintf("<%s%s>%s</%[1]s>", name, g.Pick("", ` k="1"`, ` k="-2.5" l="2"`, ` k="x"`), content)
}

func TestGeneratedExpressionsMatchXmllint(t *testing.T) {
	tooltest.Require(t, "xmllint")
	g := tooltest.NewGenerator(t)
	for range 40 {
		doc, sources := "<!--0-->"+generateElement(g, 4), make([]string, 150)
		for i := range sources {
			sources[i] = generate(g, g.Pick("V", "count(P)", "B"), 2+g.IntN(3))
			if strings.Contains(sources[i], "@") || strings.Contains(sources[i], "attribute::") {
				// From an attribute, xmllint's following axis wrongly omits the element's children.
				sources[i] = strings.ReplaceAll(sources[i], "following::", "preceding::")
			}
		}
		output := tooltest.Run(t, "", []byte(doc), "xmllint", "--xpath", "concat("+strings.Join(sources, ",'~',")+",'~')", "-")
		for i, want := range strings.Split(string(output), "~")[:len(sources)] {
			if got, _ := valueOf(t, doc, sources[i]); got != want {
				t.Errorf("%s: got %q, xmllint has %q, on %s", sources[i], got, want, doc)
			}
		}
	}
}

func FuzzExpression(f *testing.F) {
	for source := range results {
		f.Add(source)
	}
	tree, _ := load(sample)
	f.Fuzz(func(t *testing.T, source string) {
		if x, err := Compile(source, nil); err == nil {
			x.Evaluate(t.Context(), tree) // must not panic
		}
	})
}
