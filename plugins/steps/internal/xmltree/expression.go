package xmltree

import (
	"context"
	"errors"
	"fmt"
)

// maxWork limits one evaluation, because a predicate that searches from each node takes quadratic time.
const maxWork = 50_000_000

var (
	errTooSlow    = errors.New("the XPath takes too long on this document; simplify its predicates, or split the document first")
	errIncomplete = fmt.Errorf("the selected element extends past the first %d MiB, which is all that head_only reads", HeadBytes>>20)
)

// Expression is a compiled XPath. Safe for concurrent use.
type Expression struct{ root *term }

// Compile compiles an XPath. namespaces maps its prefixes to URIs.
func Compile(source string, namespaces map[string]string) (_ *Expression, err error) {
	defer recoverAbort(&err)
	p := &parser{rest: source, namespaces: namespaces}
	p.advance()
	root := p.expression()
	if p.token != "" {
		p.unexpected("an operator")
	}
	return &Expression{root}, nil
}

// Evaluate returns the expression's value as a string. For a set of nodes, that is the text that
// they share, and found is false if there is none.
func (x *Expression) Evaluate(ctx context.Context, t *Tree) (value string, found bool, _ error) {
	return x.run(&evaluation{Tree: t, ctx: ctx})
}

var errAmbiguous = errors.New("the XPath, or a path in it, matches several nodes with different values; split the document first, or select one node, as in (/Order/Line/Sku)[1]")

func (x *Expression) run(e *evaluation) (value string, found bool, err error) {
	defer recoverAbort(&err)
	v := x.root.eval(focus{e, 0, 1, 1})
	nodes, isSet := v.(nodeSet)
	value = e.toString(v)
	return value, !isSet || len(nodes) > 0, e.ambiguity
}

// aborted is the panic value that unwinds the parser or an evaluation. It never leaves the package.
type aborted struct{ err error }

func recoverAbort(err *error) {
	switch r := recover().(type) {
	case nil:
	case aborted:
		*err = r.err
	default:
		panic(r)
	}
}

// evaluation is the state of one call to Evaluate.
type evaluation struct {
	*Tree
	ctx             context.Context
	work, nextCheck int
	cache           map[*term]any
	ambiguity       error // set by oneValue
}

func (e *evaluation) charge(work int) {
	if e.work += work; e.work < e.nextCheck {
		return
	}
	if e.nextCheck = e.work + 1<<16; e.work > maxWork {
		panic(aborted{errTooSlow})
	}
	if e.ctx.Err() != nil {
		panic(aborted{context.Cause(e.ctx)})
	}
}

// focus is XPath's context node, position and size.
type focus struct {
	*evaluation
	node           int32
	position, size int
}

// dependency is the set of the parts of the focus that a term reads.
type dependency uint8

const (
	onNode dependency = 1 << iota
	onPosition
)

// term is a compiled subexpression.
type term struct {
	result  valueType
	depends dependency
	// eval returns a nodeSet, which the caller must not modify, a string, a float64 or a bool.
	eval func(focus) any
	// literal is the value of a string or number literal.
	literal any
	// lastStep is set for a path.
	lastStep *step
}

// positional reports whether the term, as a predicate, depends on a node's position.
func (t *term) positional() bool { return t.result == numberType || t.depends&onPosition != 0 }

// usedAsBoolean lets a path stop at its first match.
func (t *term) usedAsBoolean() {
	if t.lastStep != nil && len(t.lastStep.byPosition) == 0 {
		t.lastStep.limit = 1
	}
}

// memoize computes the term only once per evaluation.
func (t *term) memoize() {
	eval := t.eval
	t.eval = func(f focus) any {
		v, ok := f.cache[t]
		if !ok {
			if v = eval(f); f.cache == nil {
				f.cache = map[*term]any{}
			}
			f.cache[t] = v
		}
		return v
	}
}
