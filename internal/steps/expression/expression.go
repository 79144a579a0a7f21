// Package expression compiles and evaluates the CEL expressions of routes and steps, with one set
// of functions and one cost limit.
package expression

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/ext"
)

const (
	// MaxBytes is the maximum length of an expression, in bytes.
	MaxBytes = 4 << 10
	// maxCost limits the cost of evaluating one expression for one message. CEL's unit is
	// roughly one operation or ten compared characters, so the limit is well below a
	// millisecond.
	maxCost = 100_000
	// The compile-time cost estimate assumes these sizes.
	maxProperties, maxValue = 200, 8 << 10
)

// Error describes an error in an expression.
type Error struct {
	// Line and Column give the 1-based position in the expression. They are 0 if the error
	// applies to the whole expression.
	Line, Column int
	Problem      string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Problem
	}
	if e.Line == 1 {
		return fmt.Sprintf("column %d: %s", e.Column, e.Problem)
	}
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Problem)
}

// ErrMissing means that the expression uses a property that the message does not have.
var ErrMissing = errors.New("the message has no such property")

// FailPrefix marks a lookup that is meant to fail, as in context["fail: REASON"]. Imports use it for
// guards. Unlike a function, it also compiles in older adapters.
const FailPrefix = "fail: "

// Language is CEL with a set of variables. Safe for concurrent use.
type Language struct {
	variables []string
	// env is created only once, because that takes a few milliseconds.
	env func() (*cel.Env, error)
}

// NewLanguage returns a language with the given string variables, and the variable context, which
// maps property names to values.
func NewLanguage(variables ...string) *Language {
	return &Language{variables, sync.OnceValues(func() (*cel.Env, error) {
		options := []cel.EnvOption{cel.Variable("context", cel.MapType(cel.StringType, cel.StringType)), ext.Strings()}
		for _, name := range variables {
			options = append(options, cel.Variable(name, cel.StringType))
		}
		return cel.NewEnv(options...)
	})}
}

// Program is a compiled expression with a result of type T. Safe for concurrent use.
type Program[T bool | string] struct{ program cel.Program }

// Compile compiles an expression. If the expression is invalid, the error is an *[Error].
func Compile[T bool | string](l *Language, text string) (*Program[T], error) {
	want := cel.StringType
	if _, ok := any(*new(T)).(bool); ok {
		want = cel.BoolType
	}
	switch {
	case len(text) > MaxBytes:
		return nil, &Error{Problem: fmt.Sprintf("is %d bytes long; the limit is %d", len(text), MaxBytes)}
	case strings.TrimSpace(text) == "":
		return nil, &Error{Problem: "is empty"}
	}
	env, err := l.env()
	if err != nil {
		return nil, fmt.Errorf("create CEL environment: %w", err)
	}
	ast, issues := env.Compile(text)
	if issues.Err() != nil {
		return nil, l.firstError(issues)
	}
	if !ast.OutputType().IsExactType(want) {
		return nil, &Error{Problem: fmt.Sprintf("evaluates to %s, but must be a %s, such as %s", ast.OutputType(), want, examples[want.String()])}
	}
	estimate, err := env.EstimateCost(ast, sizes{})
	if err != nil {
		return nil, &Error{Problem: "cannot estimate its cost: " + err.Error()}
	}
	if estimate.Min > maxCost {
		return nil, &Error{Problem: fmt.Sprintf("is too expensive to evaluate (cost %d, limit %d); simplify it", estimate.Min, maxCost)}
	}
	program, err := env.Program(ast, cel.EvalOptions(cel.OptOptimize), cel.CostLimit(maxCost))
	if err != nil {
		return nil, &Error{Problem: err.Error()}
	}
	return &Program[T]{program}, nil
}

var examples = map[string]string{
	"bool":   `location == "orders"`,
	"string": `context["ftp.directory"]`,
}

// firstError returns the first error of the compiler.
func (l *Language) firstError(issues *cel.Issues) error {
	all := issues.Errors()
	if len(all) == 0 {
		return &Error{Problem: issues.Err().Error()}
	}
	problem := all[0].Message
	if name, ok := strings.CutPrefix(problem, "undeclared reference to '"); ok {
		name, _, _ = strings.Cut(name, "'")
		problem = fmt.Sprintf("unknown name %q; the variables are %s, context, and properties are written as context[%q]", name, strings.Join(l.variables, ", "), "ftp.name")
	}
	return &Error{Line: all[0].Location.Line(), Column: all[0].Location.Column() + 1, Problem: problem}
}

// Eval evaluates the expression. variables holds the language's variables, including context. The
// error wraps [ErrMissing] if the expression uses a property that is not in context.
func (p *Program[T]) Eval(variables map[string]any) (result T, _ error) {
	v, _, err := p.program.Eval(variables)
	switch {
	case err == nil:
		result, _ = v.Value().(T) // Compile has checked the type
		return result, nil
	case strings.HasPrefix(err.Error(), "no such key: "+FailPrefix):
		return result, errors.New(strings.TrimPrefix(err.Error(), "no such key: "+FailPrefix))
	case strings.HasPrefix(err.Error(), "no such key"):
		return result, fmt.Errorf("%w (%s)", ErrMissing, strings.TrimPrefix(err.Error(), "no such key: "))
	case strings.Contains(err.Error(), "cost limit exceeded"):
		return result, errors.New("is too expensive to evaluate for this message; simplify it")
	}
	return result, err
}

// sizes supplies variable sizes to the cost estimator.
type sizes struct{ cost.Estimator }

func (sizes) EstimateSize(node cost.AstNode) *cost.SizeEstimate {
	if path := node.Path(); len(path) > 0 && path[0] == "context" && len(path) == 1 {
		return &cost.SizeEstimate{Min: 0, Max: maxProperties}
	}
	return &cost.SizeEstimate{Min: 0, Max: maxValue}
}

func (sizes) EstimateCallCost(string, string, *cost.AstNode, []cost.AstNode) *cost.CallEstimate {
	return nil
}
