package route

import (
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/steps/expression"
)

// Rule is one route. Messages that match When go to all ports in To.
type Rule struct {
	// Name is an optional label.
	Name string
	// When is a CEL condition. An empty condition matches every message.
	When string
	To   []string
}

// RuleError describes an error in a rule of a table.
type RuleError struct {
	Index int // zero-based
	Err   error
}

func (e *RuleError) Error() string { return fmt.Sprintf("route %d: %v", e.Index+1, e.Err) }
func (e *RuleError) Unwrap() error { return e.Err }

// Table holds the compiled routes. Safe for concurrent use.
type Table struct {
	rules []Rule
	when  []*expression.Program[bool] // nil entries always match
	// joined replaces the other fields in the result of Join.
	joined map[string]*Table
}

// Join combines the tables of several applications, given by name. A message is routed only by the
// table of its location's application.
func Join(tables map[string]*Table) *Table { return &Table{joined: tables} }

// tableFor returns the table that applies to a message.
func (t *Table) tableFor(m Message) *Table {
	if own := t.joined[appname.Of(m.Location)]; own != nil {
		return own.tableFor(m)
	}
	return t
}

// Compile compiles the rules. The error is a *[RuleError] for the first invalid rule, and wraps
// an *[Error].
func Compile(rules []Rule) (*Table, error) {
	t := &Table{rules: slices.Clone(rules), when: make([]*expression.Program[bool], len(rules))}
	for i, r := range rules {
		if r.When == "" {
			continue
		}
		var err error
		if t.when[i], err = compile[bool](r.When); err != nil {
			return nil, &RuleError{i, err}
		}
	}
	return t, nil
}

// CompileWhen checks a rule's condition. The error is an *[Error].
func CompileWhen(text string) error {
	_, err := compile[bool](text)
	return err
}

// Verdict is the result of a rule for a message.
type Verdict struct {
	Rule
	Matched bool
	// Err is set if the condition could not be evaluated, in which case the rule does not match.
	Err error
}

// Route returns the distinct ports of all rules that match a message, in rule order. A rule that
// uses a property that the message lacks does not match. Any other error is returned as a
// *[RuleError], and the message must not be sent.
func (t *Table) Route(m Message) (to []string, err error) {
	t = t.tableFor(m)
	for i := range t.rules {
		v := t.evaluate(i, m)
		if v.Err != nil && !errors.Is(v.Err, errMissing) {
			return nil, &RuleError{i, v.Err}
		}
		if !v.Matched {
			continue
		}
		for _, port := range v.To {
			if !slices.Contains(to, port) {
				to = append(to, port)
			}
		}
	}
	return to, nil
}

// Explain returns the result of each rule.
func (t *Table) Explain(m Message) []Verdict {
	t = t.tableFor(m)
	verdicts := make([]Verdict, len(t.rules))
	for i := range t.rules {
		verdicts[i] = t.evaluate(i, m)
	}
	return verdicts
}

func (t *Table) evaluate(i int, m Message) Verdict {
	v := Verdict{Rule: t.rules[i], Matched: true}
	if t.when[i] != nil {
		v.Matched, v.Err = t.when[i].Eval(m.variables())
	}
	return v
}

// Key is an expression that evaluates to a string. Safe for concurrent use.
type Key struct{ e *expression.Program[string] }

// CompileKey compiles a string expression, such as context["ftp.directory"]. The error is an
// *[Error].
func CompileKey(text string) (*Key, error) {
	e, err := compile[string](text)
	if err != nil {
		return nil, err
	}
	return &Key{e}, nil
}

// Of evaluates the key for a message. The result is empty if the expression uses a property that
// the message does not have.
func (k *Key) Of(m Message) (string, error) {
	key, err := k.e.Eval(m.variables())
	if errors.Is(err, errMissing) {
		return "", nil
	}
	return key, err
}

// Condition is a boolean expression outside a routing table. Safe for concurrent use.
type Condition struct{ e *expression.Program[bool] }

// CompileCondition compiles a condition. The error is an *[Error].
func CompileCondition(text string) (*Condition, error) {
	e, err := compile[bool](text)
	if err != nil {
		return nil, err
	}
	return &Condition{e}, nil
}

// Matches evaluates the condition for a message. As in a route, a condition that uses a property
// that the message lacks does not match.
func (c *Condition) Matches(m Message) (bool, error) {
	matched, err := c.e.Eval(m.variables())
	if errors.Is(err, errMissing) {
		return false, nil
	}
	return matched, err
}
