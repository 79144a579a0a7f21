package xmltree

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

type function struct {
	result valueType
	// parameters has a valueType for each parameter, or * for any. An optional first one defaults to
	// the context node.
	parameters string
	required   int
	depends    dependency
	call       func(focus, arguments) any
}

func (f function) parameter(i int) valueType {
	return valueType(f.parameters[min(i, len(f.parameters)-1)])
}

// arguments have been converted to their parameters' types.
type arguments []any

func (a arguments) text(i int) string    { return a[i].(string) }
func (a arguments) number(i int) float64 { return a[i].(float64) }

var functions = map[string]function{
	"last":          {numberType, "", 0, onPosition, func(f focus, _ arguments) any { return float64(f.size) }},
	"position":      {numberType, "", 0, onPosition, func(f focus, _ arguments) any { return float64(f.position) }},
	"count":         {numberType, "N", 1, 0, func(_ focus, a arguments) any { return float64(len(a[0].(nodeSet))) }},
	"local-name":    {stringType, "N", 0, 0, nameFunction(func(f focus, n *node) string { return f.textOf(n.name) })},
	"namespace-uri": {stringType, "N", 0, 0, nameFunction(func(_ focus, n *node) string { return n.space })},
	"name":          {stringType, "N", 0, 0, nameFunction(qualifiedName)},

	"string":           {stringType, "s", 0, 0, identity},
	"concat":           {stringType, "ss", 2, 0, func(_ focus, a arguments) any { return fmt.Sprint(a...) }},
	"starts-with":      {booleanType, "ss", 2, 0, func(_ focus, a arguments) any { return strings.HasPrefix(a.text(0), a.text(1)) }},
	"contains":         {booleanType, "ss", 2, 0, func(_ focus, a arguments) any { return strings.Contains(a.text(0), a.text(1)) }},
	"substring-before": {stringType, "ss", 2, 0, func(_ focus, a arguments) any { return a.text(0)[:max(0, strings.Index(a.text(0), a.text(1)))] }},
	"substring-after":  {stringType, "ss", 2, 0, substringAfter},
	"substring":        {stringType, "snn", 2, 0, substring},
	"string-length":    {numberType, "s", 0, 0, func(_ focus, a arguments) any { return float64(utf8.RuneCountInString(a.text(0))) }},
	"normalize-space":  {stringType, "s", 0, 0, func(_ focus, a arguments) any { return strings.Join(strings.FieldsFunc(a.text(0), isSpace), " ") }},
	"translate":        {stringType, "sss", 3, 0, translate},

	"boolean": {booleanType, "b", 0, 0, identity},
	"not":     {booleanType, "b", 1, 0, func(_ focus, a arguments) any { return !a[0].(bool) }},
	"true":    {booleanType, "", 0, 0, func(focus, arguments) any { return true }},
	"false":   {booleanType, "", 0, 0, func(focus, arguments) any { return false }},
	"lang":    {booleanType, "s", 1, onNode, lang},

	"number":  {numberType, "n", 0, 0, identity},
	"sum":     {numberType, "*", 1, 0, sum},
	"floor":   {numberType, "n", 1, 0, func(_ focus, a arguments) any { return math.Floor(a.number(0)) }},
	"ceiling": {numberType, "n", 1, 0, func(_ focus, a arguments) any { return math.Ceil(a.number(0)) }},
	"round":   {numberType, "n", 1, 0, func(_ focus, a arguments) any { return round(a.number(0)) }},

	// From XPath 2.0.
	"ends-with":   {booleanType, "ss", 2, 0, func(_ focus, a arguments) any { return strings.HasSuffix(a.text(0), a.text(1)) }},
	"lower-case":  {stringType, "s", 1, 0, func(_ focus, a arguments) any { return strings.ToLower(a.text(0)) }},
	"matches":     {booleanType, "*p", 2, 0, matchesPattern},
	"replace":     {stringType, "sps", 3, 0, replace},
	"reverse":     {nodesType, "N", 1, 0, reverse},
	"string-join": {stringType, "*s", 2, 0, stringJoin},
}

func identity(_ focus, a arguments) any { return a[0] }

func nameFunction(nameOf func(focus, *node) string) func(focus, arguments) any {
	return func(f focus, a arguments) any {
		f.charge(len(a[0].(nodeSet)))
		return f.oneValue(a[0].(nodeSet), func(i int32) string { return nameOf(f, &f.nodes[i]) })
	}
}

func qualifiedName(f focus, n *node) string {
	return strings.TrimPrefix(f.textOf(n.prefix)+":"+f.textOf(n.name), ":")
}

func substringAfter(_ focus, a arguments) any {
	_, after, _ := strings.Cut(a.text(0), a.text(1))
	return after
}

func substring(_ focus, a arguments) any {
	position, start, end := 0.0, round(a.number(1)), math.Inf(1)
	if len(a) == 3 {
		end = start + round(a.number(2))
	}
	var b strings.Builder
	for _, r := range a.text(0) {
		if position++; position >= start && position < end {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func translate(_ focus, a arguments) any {
	mapping, to := map[rune]rune{}, append([]rune(a.text(2)), -1)
	for i, r := range slices.Backward([]rune(a.text(1))) {
		mapping[r] = to[min(i, len(to)-1)]
	}
	return strings.Map(func(r rune) rune {
		if mapped, ok := mapping[r]; ok {
			return mapped
		}
		return r
	}, a.text(0))
}

func lang(f focus, a arguments) any {
	ancestors := f.apply(&step{axis: ancestorOrSelfAxis, kinds: allKinds}, nodeSet{f.node})
	found := f.apply(&step{axis: attributeAxis, kinds: allKinds, local: "lang", space: xmlscan.XMLNamespace, hasSpace: true}, ancestors)
	return len(found) > 0 && strings.HasPrefix(strings.ToLower(f.stringValue(found[len(found)-1]))+"-", strings.ToLower(a.text(0))+"-")
}

func sum(f focus, a arguments) any {
	nodes, isSet := a[0].(nodeSet)
	if !isSet {
		return f.toNumber(a[0])
	}
	total := 0.0
	for _, i := range nodes {
		total += parseNumber(f.stringValue(i))
	}
	return total
}

// round rounds halves toward positive infinity.
func round(n float64) float64 {
	rounded := math.Floor(n)
	if n-rounded >= 0.5 {
		rounded++
	}
	return math.Copysign(rounded, n)
}

func matchesPattern(f focus, a arguments) any {
	nodes, isSet := a[0].(nodeSet)
	return (!isSet || len(nodes) > 0) && a[1].(*regexp.Regexp).MatchString(f.toString(a[0]))
}

func replace(f focus, a arguments) any {
	re, template := a[1].(*regexp.Regexp), a.text(2)
	f.charge(len(a.text(0)) / 16 * len(template))
	for i := re.NumSubexp(); i > 0; i-- { // Go would read $1x as a group's name
		template = strings.ReplaceAll(template, fmt.Sprintf("$%d", i), fmt.Sprintf("${%d}", i))
	}
	return re.ReplaceAllString(a.text(0), template)
}

func reverse(f focus, a arguments) any {
	nodes := slices.Clone(a[0].(nodeSet))
	f.charge(len(nodes))
	slices.Reverse(nodes)
	return nodes
}

func stringJoin(f focus, a arguments) any {
	nodes, isSet := a[0].(nodeSet)
	if !isSet {
		return f.toString(a[0])
	}
	values := make([]string, len(nodes))
	for i, n := range nodes {
		f.charge(len(a.text(1)))
		values[i] = f.stringValue(n)
	}
	return strings.Join(values, a.text(1))
}
