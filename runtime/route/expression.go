package route

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/ext"
)

const (
	// MaxExpression is the maximum length of an expression, in bytes.
	MaxExpression = 4 << 10
	// maxCost limits the cost of evaluating one expression for one message. CEL's unit is
	// roughly one operation or ten compared characters, so the limit is well below a
	// millisecond.
	maxCost = 100_000
	// The compile-time cost estimate assumes these sizes.
	maxProperties, maxValue = 200, 8 << 10
)

// Message holds the variables that an expression can use.
type Message struct {
	Location, Adapter string
	// Context has the message's properties, such as "ftp.name".
	Context map[string]string
}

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

// errMissing means that the expression uses a property that the message does not have.
var errMissing = errors.New("the message has no such property")

// language is created only once, because that takes a few milliseconds.
var language = sync.OnceValues(func() (*cel.Env, error) {
	return cel.NewEnv(
		cel.Variable("location", cel.StringType), cel.Variable("adapter", cel.StringType),
		cel.Variable("context", cel.MapType(cel.StringType, cel.StringType)),
		ext.Strings(),
	)
})

// variables are the names of the variables in expressions.
const variables = "location, adapter, context"

// expression is a compiled expression. Safe for concurrent use.
type expression struct{ program cel.Program }

// compile compiles an expression whose result must have the given type.
func compile(text string, want *cel.Type) (*expression, error) {
	switch {
	case len(text) > MaxExpression:
		return nil, &Error{Problem: fmt.Sprintf("is %d bytes long; the limit is %d", len(text), MaxExpression)}
	case strings.TrimSpace(text) == "":
		return nil, &Error{Problem: "is empty"}
	}
	env, err := language()
	if err != nil {
		return nil, fmt.Errorf("create CEL environment: %w", err)
	}
	ast, issues := env.Compile(text)
	if issues.Err() != nil {
		return nil, firstError(issues)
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
	return &expression{program}, nil
}

var examples = map[string]string{
	"bool":   `location == "orders"`,
	"string": `context["ftp.directory"]`,
}

// firstError returns the first error of the compiler.
func firstError(issues *cel.Issues) error {
	all := issues.Errors()
	if len(all) == 0 {
		return &Error{Problem: issues.Err().Error()}
	}
	problem := all[0].Message
	if name, ok := strings.CutPrefix(problem, "undeclared reference to '"); ok {
		name, _, _ = strings.Cut(name, "'")
		problem = fmt.Sprintf("unknown name %q; the variables are %s, and properties are written as context[%q]", name, variables, "ftp.name")
	}
	return &Error{Line: all[0].Location.Line(), Column: all[0].Location.Column() + 1, Problem: problem}
}

// eval evaluates the expression for a message. The error is errMissing if a property is missing.
func (e *expression) eval(m Message) (ref.Val, error) {
	context := m.Context
	if context == nil {
		context = map[string]string{}
	}
	v, _, err := e.program.Eval(map[string]any{"location": m.Location, "adapter": m.Adapter, "context": context})
	switch {
	case err == nil:
		return v, nil
	case strings.HasPrefix(err.Error(), "no such key"):
		return nil, fmt.Errorf("%w (%s)", errMissing, strings.TrimPrefix(err.Error(), "no such key: "))
	case strings.Contains(err.Error(), "cost limit exceeded"):
		return nil, errors.New("is too expensive to evaluate for this message; simplify it")
	}
	return nil, err
}

func (e *expression) matches(m Message) (bool, error) {
	v, err := e.eval(m)
	return v == types.True, err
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
