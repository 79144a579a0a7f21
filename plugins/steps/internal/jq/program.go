// Package jq runs jq programs on gojq, with exact numbers, ordered keys and repeatable results.
//
// Objects keep their members in written order. Arithmetic is decimal.
// A program fails where jq would drop or duplicate data, mix types or misread a time.
//
// It limits neither time nor memory, so programs must run in a process that can be killed.
package jq

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

// The definitions in these files take precedence over gojq's.
var (
	//go:embed core.jq
	coreSource string
	//go:embed written.jq
	writtenSource string
	//go:embed prelude.jq
	preludeSource string
	//go:embed strict.jq
	strictSource string
)

// Options configure a program.
type Options struct {
	// Review makes the program look for a [Program.Note].
	Review bool
	// Formulas applies to @csv and @tsv.
	Formulas formula.Policy

	copyAlways bool // gives tests a reference for reduceInPlace
}

// Program is a compiled program. It is not safe for concurrent use.
type Program struct {
	// RepeatedKeys are set twice in one object literal, which discards the first value.
	RepeatedKeys []string

	// traced compiles the copy of the program that reports to tracer.
	traced    func() (*gojq.Code, error)
	tracer    tracer
	stopTrace func()

	options  Options
	note     string
	code     *gojq.Code
	order    *keyOrder
	literals [][]string // the keys of the object literals
	// refusal is the first check that the current record has failed. Unlike an error in the program, try and ? cannot hide it.
	refusal error
	// decimalComma means that numbers in the current record may have a decimal comma.
	decimalComma bool
	// comparedTexts are the literals that the program tests for equality.
	comparedTexts []string
	calendar      calendar
	columns       columnNames
	texts         longTexts
	patterns      map[string]pattern

	tables, context map[string]any
	filename        string
	request         request
	keys            []string // of the objects that Read has open
	parsedBytes     int      // see parseSmall
}

// Compile compiles a program without running any of it.
func Compile(source string, options Options) (*Program, error) {
	query, err := gojq.Parse(source)
	if syntax, ok := errors.AsType[*gojq.ParseError](err); ok {
		return nil, fmt.Errorf("line %d: %w", lineAt(source, syntax.Offset), err)
	} else if err != nil {
		return nil, err
	}
	p := &Program{options: options, tables: map[string]any{}, order: newKeyOrder(), RepeatedKeys: repeatedKeys(query)}
	p.comparedTexts = comparedTexts(query)
	p.calendar = calendar{zones{}, map[int64]*time.Location{}, p.refuse}
	p.rewrite(query, func() {})
	p.request = p.requestUsedBy(source, query)
	p.traced = sync.OnceValues(func() (*gojq.Code, error) {
		query, _ := gojq.Parse(source) // it was valid above
		p.rewrite(query, func() { instrument(query, source) })
		return p.compile(query, "$request", "$request_text")
	})
	if p.code, err = p.compile(query, "$request", "$request_text"); err != nil {
		return nil, locateUndefined(err, query, source)
	}
	return p, nil
}

// rewrite adds exact numbers, guards, key order and the embedded definitions to a query. beforeDefinitions
// is called while the query has only the user's code.
func (p *Program) rewrite(query *gojq.Query, beforeDefinitions func()) {
	keepDecimalsExact(query)
	guardValues(query)
	if p.options.Review {
		addReviews(query)
	}
	beforeDefinitions()
	prepend(query, strictSource)
	makeStrict(query)
	prepend(query, writtenSource, preludeSource)
	if !p.options.copyAlways {
		reduceInPlace(query)
	}
	p.prepare(query)
	prepend(query, coreSource)
}

func (p *Program) compile(query *gojq.Query, requestVariables ...string) (*gojq.Code, error) {
	names := append([]string{"$context", "$filename", "$record", "$tables"}, requestVariables...)
	return gojq.Compile(query, append(p.functions(), gojq.WithVariables(names))...)
}

// variables returns the values for the names in compile.
func (p *Program) variables(record int) []any {
	return []any{p.context, p.filename, record, p.tables, p.request.value, p.request.text}
}

// prepend puts the definitions of embedded files before those of a query.
func prepend(query *gojq.Query, sources ...string) {
	for _, source := range slices.Backward(sources) {
		file, err := gojq.Parse(source)
		if err != nil {
			panic(err) // the sources are part of the binary
		}
		query.FuncDefs = slices.Concat(file.FuncDefs, query.FuncDefs)
	}
}

// AddTable adds a lookup table, which must be a JSON object.
func (p *Program) AddTable(name string, content []byte) error {
	s, err := jsonscan.New(bytes.NewReader(content), nil)
	if err != nil {
		return err
	}
	t, err := s.NextSignificant()
	if err != nil {
		return err
	} else if t.Raw[0] != '{' {
		return fmt.Errorf("the table is %s, but must be an object", t.TypeName())
	}
	if p.tables[name], err = p.Read(s, t); err != nil {
		return err
	}
	p.order.pinRecordOrder()
	return ExpectEnd(s)
}

// SetMessage sets the variables that describe the message.
func (p *Program) SetMessage(filename string, properties map[string]string) {
	p.filename, p.context = filename, make(map[string]any, len(properties))
	for name, value := range properties {
		p.context[name] = value
	}
	delete(p.context, "fairlead.redelivered") // it would make a rerun differ
}

func (p *Program) receivedAt(any, []any) any {
	text, _ := p.context["fairlead.received_at"].(string)
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return errors.New("now needs the property fairlead.received_at, which this message lacks")
	}
	return secondsOf(at.Truncate(time.Millisecond))
}

// Run returns the results for the record that Read returned last. number counts records from 1.
func (p *Program) Run(record any, number int) iter.Seq2[any, error] {
	return func(yield func(any, error) bool) {
		p.refusal = nil
		p.note = ""
		p.texts = longTexts{}
		if number == 1 || len(p.columns.headers)+len(p.columns.rows)+len(p.columns.orders) > maxColumns {
			p.columns = newColumnNames()
		}
		clear(p.calendar.offsets)
		p.decimalComma = hasDecimalComma(record)
		results := p.code.Run(record, p.variables(number)...)
		for {
			v, ok := results.Next()
			if failure := p.failureAt(v); failure != nil {
				yield(nil, failure)
				return
			}
			if !ok || !yield(v, nil) {
				return
			}
		}
	}
}

// refuse fails the current record, even if the program catches the returned error.
func (p *Program) refuse(problem error) error {
	p.refusal = cmp.Or(p.refusal, problem)
	return problem
}

// failureAt returns why the record has failed, or nil. v is the program's latest result.
func (p *Program) failureAt(v any) *Failure {
	raised, _ := v.(error)
	err := cmp.Or(p.refusal, raised)
	if err == nil {
		return nil
	}
	return &Failure{Reason: reasonOf(err), caught: !errors.Is(raised, err)}
}
