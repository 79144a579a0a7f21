package xmltree

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

func load(doc string) (*Tree, error) {
	s, err := xmlscan.New(strings.NewReader(doc))
	if err != nil {
		return nil, err
	}
	var tree Tree
	return &tree, tree.Load(s, false)
}

func TestOnlyVeryLargeDocumentsAreRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("parses 100 MiB")
	}
	row := "\n  <row>" + strings.Repeat("\n    <field>a value</field>", 8) + "\n  </row>"
	if _, err := load("<r>" + strings.Repeat(row, 100_000) + "</r>"); err != nil {
		t.Errorf("100,000 rows: %v", err)
	}
	for _, content := range []string{strings.Repeat("x", MaxBytes), strings.Repeat("<a/>", MaxNodes)} {
		if _, err := load("<r>" + content + "</r>"); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%.8s...: got %v", content, err)
		}
	}
}

func TestQuadraticEvaluationStops(t *testing.T) {
	tree, err := load("<r>" + strings.Repeat("<a/>", 2000) + "</r>")
	if err != nil {
		t.Fatal(err)
	}
	e, err := Compile("count(//a[count(../a) = 1])", nil)
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = e.run(&evaluation{Tree: tree, ctx: t.Context(), work: maxWork - 100_000})
	if !errors.Is(err, errTooSlow) {
		t.Errorf("at the work limit: got %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := e.Evaluate(ctx, tree); !errors.Is(err, context.Canceled) {
		t.Errorf("after cancellation: got %v", err)
	}
}

// FuzzTree checks that every way of walking a tree finds all of its nodes.
func FuzzTree(f *testing.F) {
	f.Add(`<r a="1" b="2">x<![CDATA[y]]><c d="3"/><!--e--><c><f g="4">z</f></c> </r><!--h-->`)
	f.Add(`<r a="1"/>`)
	all, _ := Compile("count(/descendant::node()) + count(//@*)", nil)
	siblings, _ := Compile("count(/*/node()) = count(/*/node()[last()]/preceding-sibling::node()) + count(/*/node()[1])", nil)
	f.Fuzz(func(t *testing.T, doc string) {
		tree, err := load(doc)
		if err != nil {
			return
		}
		if got, _, err := all.Evaluate(t.Context(), tree); err != nil || got != strconv.Itoa(len(tree.nodes)-1) {
			t.Errorf("counted %s of %d nodes, %v", got, len(tree.nodes)-1, err)
		}
		if got, _, err := siblings.Evaluate(t.Context(), tree); got != "true" && !errors.Is(err, errTooSlow) {
			t.Errorf("siblings: got %s, %v", got, err)
		}
	})
}
