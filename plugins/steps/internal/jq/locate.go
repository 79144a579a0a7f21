package jq

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"
)

// gojq's errors have no positions. To find them, a record that has failed runs again, on a copy of the
// program in which every expression reports the errors that pass through it. Other records pay nothing.

// Failure is an error that a program has raised.
type Failure struct {
	Reason string
	// Lines is the place in the program, such as "line 4". It is empty if unknown.
	Lines string
	// Path leads from the record to the object that the program was working on. It may be empty.
	Path Path

	caught bool // the program tried to catch a check
}

func (f *Failure) Error() string {
	reason := f.Reason
	if f.caught {
		reason += "; try and ? cannot catch this check"
	}
	if f.Lines == "" {
		return "the program failed: " + reason
	}
	return "the program failed on " + f.Lines + ": " + reason
}

func reasonOf(err error) string {
	return fmt.Sprintf("%.500s", strings.TrimPrefix(err.Error(), "error: "))
}

// Path has keys and array indexes.
type Path []any

var plainKey = regexp.MustCompile(`^[A-Za-z_]\w{0,59}$`)

// String returns the path in jq's syntax.
func (p Path) String() string {
	var text strings.Builder
	for _, element := range p {
		switch key, isKey := element.(string); {
		case !isKey:
			fmt.Fprintf(&text, "[%d]", element)
		case plainKey.MatchString(key):
			text.WriteString("." + key)
		default:
			fmt.Fprintf(&text, "[%.60q]", key)
		}
	}
	return "." + strings.TrimPrefix(text.String(), ".")
}

// Locate adds the positions to the failure of the last call to Run, if it can reproduce that failure.
func (p *Program) Locate(ctx context.Context, f *Failure, record any, number int) {
	code, err := p.traced()
	if err != nil {
		return
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	p.refusal, p.stopTrace = nil, stop
	clear(p.calendar.offsets)
	defer func() { p.tracer = tracer{} }() // releases the record
	results := code.RunWithContext(ctx, record, p.variables(number)...)
	for ok := true; ok; {
		var v any
		v, ok = results.Next()
		if again := p.failureAt(v); again != nil {
			if again.Reason == f.Reason {
				f.Lines = p.tracer.lines
				f.Path = innermost(record, p.tracer.subjects)
			}
			return
		}
	}
}

// innermost returns the path of the first subject that is part of the record.
func innermost(record any, subjects []map[string]any) Path {
	for _, subject := range subjects {
		if path, found := pathTo(record, subject); found {
			return path
		}
	}
	return nil
}

// pathTo compares addresses, so that it cannot mistake an equal object for the wanted one.
func pathTo(from any, wanted map[string]any) (Path, bool) {
	switch from := from.(type) {
	case map[string]any:
		if address(from) == address(wanted) {
			return nil, true
		}
		for key, v := range from {
			if rest, found := pathTo(v, wanted); found {
				return append(Path{key}, rest...), true
			}
		}
	case []any:
		for i, v := range from {
			if rest, found := pathTo(v, wanted); found {
				return append(Path{i}, rest...), true
			}
		}
	}
	return nil, false
}

// maxSubjects limits the searches of a record after a failure in a deep recursion.
const maxSubjects = 32

// tracer follows the latest error outward, from the expression that raised it.
type tracer struct {
	unwinding bool
	raised    any
	lines     string
	subjects  []map[string]any
}

// enter forgets an error that the program has caught. A caught check ends the run, to keep its position.
func (p *Program) enter(v any, _ []any) any {
	if p.refusal != nil {
		p.stopTrace()
	} else {
		p.tracer = tracer{}
	}
	return v
}

// unwind gets an error, with the lines and the subject of an expression that it leaves.
func (t *tracer) unwind(raised any, args []any) any {
	if !t.unwinding || gojq.Compare(raised, t.raised) != 0 {
		*t = tracer{unwinding: true, raised: raised}
	}
	t.lines = cmp.Or(t.lines, fmt.Sprint(args[0])) // an expression without names has no lines
	if object, ok := args[1].(map[string]any); ok && len(t.subjects) < maxSubjects {
		t.subjects = append(t.subjects, object)
	}
	return raised
}

// instrument rewrites each expression E of a parsed source to
//
//	_enter | SUBJECT as $subject | try (E) catch (_unwind(LINES; $subject) | error)
func instrument(query *gojq.Query, source string) {
	const subject = "$ subject" // no program can use this name
	for _, q := range find[*gojq.Query](query) {
		separateLastField(q)
	}
	for _, q := range slices.Backward(find[*gojq.Query](query)) { // outer ones first, while their parts are unchanged
		lines := linesOf(q, source)
		isStringPiece := q.Term != nil && q.Term.Str != nil && q.Term.Str.Queries == nil
		if isStringPiece { // formats such as @uri would escape it
			continue
		}
		original := *q
		report := pipe(call("_unwind", stringQuery(lines), call(subject)), call("error"))
		try := &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeTry, Try: &gojq.Try{Body: &original, Catch: report}}}
		bound := pipe(subjectOf(&original), try)
		bound.Patterns = []*gojq.Pattern{{Name: subject}}
		*q = gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeQuery, Query: pipe(call("_enter"), bound)}}
	}
}

// separateLastField turns .a[].b | f into .a[] | (.b | f), so that the object with b is a subject.
func separateLastField(q *gojq.Query) {
	if !isPipe(q) || q.Left.Term == nil || len(q.Left.Term.SuffixList) == 0 {
		return
	}
	left := q.Left.Term
	last := len(left.SuffixList) - 1
	if index := left.SuffixList[last].Index; index != nil && index.Name != "" {
		left.SuffixList = left.SuffixList[:last]
		q.Right = pipe(&gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeIndex, Index: index}}, q.Right)
	}
}

// subjectOf returns the value that an expression starts from: a variable, or else its input.
func subjectOf(q *gojq.Query) *gojq.Query {
	if isPipe(q) {
		q = q.Left
	}
	if name := calledName(q); strings.HasPrefix(name, "$") {
		return call(name)
	}
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeIdentity}}
}

// locateUndefined adds the lines to the error for an unknown function or variable.
func locateUndefined(err error, query *gojq.Query, source string) error {
	_, name, _ := strings.Cut(err.Error(), " not defined: ")
	var uses []*gojq.Func
	for _, f := range find[*gojq.Func](query) {
		if name == f.Name || name == fmt.Sprintf("%s/%d", f.Name, len(f.Args)) {
			uses = append(uses, &gojq.Func{Name: f.Name}) // its arguments may be on other lines
		}
	}
	if lines := linesOf(uses, source); lines != "" {
		return fmt.Errorf("%s: %w", lines, err)
	}
	return err
}

// linesOf returns the lines that have an expression's names, or "" if it has none.
func linesOf(tree any, source string) string {
	var offsets []int
	walk(reflect.ValueOf(tree), func(node any) {
		var name string
		switch n := node.(type) {
		case *gojq.Func:
			name = n.Name
		case *gojq.Index:
			name = n.Name
		case *gojq.ObjectKeyVal:
			name = n.Key
		}
		// The syntax tree has no positions either, but its names are substrings of the source.
		offset := reflect.ValueOf(name).Pointer() - reflect.ValueOf(source).Pointer()
		if name != "" && offset < uintptr(len(source)) {
			offsets = append(offsets, int(offset))
		}
	})
	if len(offsets) == 0 {
		return ""
	}
	first := lineAt(source, slices.Min(offsets))
	last := lineAt(source, slices.Max(offsets))
	if first == last {
		return "line " + strconv.Itoa(first)
	}
	return fmt.Sprintf("lines %d to %d", first, last)
}

func lineAt(source string, offset int) int {
	return 1 + strings.Count(source[:min(offset, len(source))], "\n")
}
