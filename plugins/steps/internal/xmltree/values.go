package xmltree

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// valueType is a letter, so that a function's parameters can be written as a string.
type valueType byte

const (
	nodesType   valueType = 'N'
	stringType  valueType = 's'
	numberType  valueType = 'n'
	booleanType valueType = 'b'
	patternType valueType = 'p' // a regular expression; only for parameters
)

// nodeSet holds indexes of Tree.nodes. Only reverse() returns them out of document order.
type nodeSet []int32

func inDocumentOrder(nodes nodeSet) nodeSet {
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// stringValue returns a node's text, including that of its descendants.
func (e *evaluation) stringValue(i int32) string {
	n := &e.nodes[i]
	if n.incomplete {
		panic(aborted{errIncomplete})
	}
	value := e.textOf(n.value)
	if n.lastChild != 0 {
		var b strings.Builder
		for j := i; j < n.end; j++ {
			if d := &e.nodes[j]; d.incomplete {
				panic(aborted{errIncomplete})
			} else if d.is(textNode) {
				b.WriteString(e.textOf(d.value))
			}
		}
		value = b.String()
	}
	e.charge(int(n.end-i) + len(value)/16)
	return value
}

// oneValue returns the first node's value. The evaluation fails if another's differs by more than
// the white space around it.
func (e *evaluation) oneValue(nodes nodeSet, valueOf func(int32) string) (first string) {
	for i := 0; i < len(nodes) && (i == 0 || e.ambiguity == nil); i++ {
		if value := valueOf(nodes[i]); i == 0 {
			first = value
		} else if strings.TrimFunc(value, isSpace) != strings.TrimFunc(first, isSpace) {
			e.ambiguity = errAmbiguous
		}
	}
	return first
}

func (e *evaluation) convert(v any, to valueType) any {
	switch to {
	case stringType:
		return e.toString(v)
	case numberType:
		return e.toNumber(v)
	case booleanType:
		return toBoolean(v)
	case patternType:
		if _, compiled := v.(*regexp.Regexp); !compiled {
			return compilePattern(e.toString(v))
		}
	}
	return v
}

func compilePattern(pattern string) *regexp.Regexp {
	re, err := regexp.Compile(pattern)
	if err != nil {
		panic(aborted{fmt.Errorf("has an invalid regular expression: %w", err)})
	}
	return re
}

func (e *evaluation) toString(v any) string {
	switch v := v.(type) {
	case nodeSet:
		return e.oneValue(v, e.stringValue)
	case bool:
		return strconv.FormatBool(v)
	case float64:
		return formatNumber(v)
	case string:
		e.charge(len(v) / 16)
		return v
	}
	return ""
}

func formatNumber(n float64) string {
	switch {
	case n == 0:
		return "0" // also for negative zero
	case math.IsInf(n, 1):
		return "Infinity"
	case math.IsInf(n, -1):
		return "-Infinity"
	}
	return strconv.FormatFloat(n, 'f', -1, 64)
}

func (e *evaluation) toNumber(v any) float64 {
	switch v := v.(type) {
	case float64:
		return v
	case bool:
		if v {
			return 1
		}
		return 0
	}
	return parseNumber(e.toString(v))
}

// parseNumber also accepts a plus sign and an exponent, which XML Schema's numbers can have.
func parseNumber(s string) float64 {
	s = strings.TrimFunc(s, isSpace)
	n, err := strconv.ParseFloat(s, 64)
	if errors.Is(err, strconv.ErrSyntax) || strings.Trim(s, "0123456789.+-eE") != "" {
		return math.NaN()
	}
	return n
}

func isSpace(r rune) bool { return r == ' ' || r == '\t' || r == '\n' || r == '\r' }

func toBoolean(v any) bool {
	switch v := v.(type) {
	case nodeSet:
		return len(v) > 0
	case float64:
		return v != 0 && !math.IsNaN(v)
	case string:
		return v != ""
	}
	return v.(bool)
}
