package jq

import (
	"errors"
	"reflect"

	"github.com/itchyny/gojq"
)

// makeStrict rewrites a program's operators to calls of the functions in arithmetic.go and compare.go,
// and checks its conditions.
func makeStrict(query *gojq.Query) {
	text := textBuilders{"tostring": true, "join": true, "strftime": true}
	walk(reflect.ValueOf(query), func(node any) {
		switch n := node.(type) {
		case *gojq.FuncDef:
			text[n.Name] = text.builds(n.Body)
		case *gojq.Query:
			joinsText := (n.Op == gojq.OpAdd || n.Op == gojq.OpUpdateAdd) && (text.builds(n.Left) || text.builds(n.Right))
			if n = expandUpdate(n); !joinsText {
				makeOperatorStrict(n)
			}
		case *gojq.If:
			passThrough("_condition", n.Cond)
		case *gojq.IfElif:
			passThrough("_condition", n.Cond)
		case *gojq.Term:
			if n.Unary != nil && n.Unary.Op == gojq.OpSub && n.Unary.Term.Number == "" { // gojq would write -0.00
				zero := &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeNumber, Number: "0"}}
				replace(n, call(functionOf(gojq.OpSub), zero, &gojq.Query{Term: n.Unary.Term}))
			}
		}
	})
}

func makeOperatorStrict(q *gojq.Query) {
	_, isArithmetic := arithmetic[q.Op]
	_, isComparison := comparisons[q.Op]
	// Text from the program itself is no amount: "0" * 8 is how jq pads a field.
	isTextOperation := isArithmetic && (isTextLiteral(q.Left) || isTextLiteral(q.Right))
	if q.Op == gojq.OpAnd || q.Op == gojq.OpOr {
		passThrough("_condition", q.Left, q.Right)
	}
	if (isArithmetic || isComparison) && !isTextOperation {
		*q = gojq.Query{Imports: q.Imports, FuncDefs: q.FuncDefs, Term: call(functionOf(q.Op), q.Left, q.Right).Term}
	}
}

func isTextLiteral(q *gojq.Query) bool {
	return q.Term != nil && q.Term.Type == gojq.TermTypeString && q.Term.Str.Queries == nil
}

// functionOf returns a name that no program can define.
func functionOf(op gojq.Operator) string { return "_operator " + op.String() }

func (p *Program) strictFunctions() []gojq.CompilerOption {
	options := []gojq.CompilerOption{
		gojq.WithFunction("_tonumber", 0, 0, p.toNumber),
		gojq.WithFunction("_condition", 0, 0, p.checkCondition),
		gojq.WithFunction("_review_piece", 0, 0, p.reviewPiece),
		gojq.WithFunction("_total", 0, 0, p.withDigitLimit(p.total)),
		gojq.WithFunction("_whole", 1, 1, p.withDigitLimit(roundToWhole)),
		gojq.WithFunction("_power", 2, 2, p.withDigitLimit(power)),
		gojq.WithFunction("_sorted", 1, 1, p.sorted),
		gojq.WithFunction("_grouped", 1, 1, p.grouped),
		gojq.WithFunction("_extreme", 2, 2, p.extreme),
	}
	for op, operation := range arithmetic {
		options = append(options, gojq.WithFunction(functionOf(op), 2, 2, p.withDigitLimit(func(_ any, args []any) any {
			return p.calculate(op, operation, args[0], args[1])
		})))
	}
	for op, holds := range comparisons {
		bySize := op != gojq.OpEq && op != gojq.OpNe
		options = append(options, gojq.WithFunction(functionOf(op), 2, 2, func(_ any, args []any) any {
			c := comparison{program: p, bySize: bySize}
			return c.result(holds(c.compare(args[0], args[1])))
		}))
	}
	return options
}

// withDigitLimit fails the record if a calculation has too many digits, which is no error in jq.
func (p *Program) withDigitLimit(f func(any, []any) any) func(any, []any) any {
	return func(v any, args []any) any {
		result := f(v, args)
		if err, failed := result.(error); failed && errors.Is(err, errTooManyDigits) {
			return p.refuse(err)
		}
		return result
	}
}
