package flowtest

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// actual is an output of the application, to be paired with a captured one.
type actual struct {
	port, name, form string
	counterpart      *capturedFile
}

func (a *actual) pair(f *capturedFile) {
	if a.counterpart == nil && !f.paired {
		a.counterpart, f.paired = f, true
	}
}

// pairOutputs finds the captured file for each output. Captured files often have random names, so
// their content has to show which input they came from. A wrong guess can fail a test, but cannot
// make one pass.
func pairOutputs(actuals []*actual, sent []*capturedFile) {
	pairEqual(actuals, sent, func(port, name, form string) [3]string { return [3]string{port, name, form} })
	pairEqual(actuals, sent, func(port, name, _ string) [3]string { return [3]string{port, name} })
	pairEqual(actuals, sent, func(port, _, form string) [3]string { return [3]string{port, form} })
	pairSimilar(actuals, sent)
}

func pairEqual(actuals []*actual, sent []*capturedFile, key func(port, name, form string) [3]string) {
	index := map[[3]string][]*capturedFile{}
	for _, f := range sent {
		for _, port := range f.endpoints {
			k := key(port, f.name, f.form)
			index[k] = append(index[k], f)
		}
	}
	for _, a := range actuals {
		for k := key(a.port, a.name, a.form); a.counterpart == nil && len(index[k]) > 0; index[k] = index[k][1:] {
			a.pair(index[k][0])
		}
	}
}

// pairSimilar pairs the remaining outputs by the rare words that they share, such as an order number.
func pairSimilar(actuals []*actual, sent []*capturedFile) {
	const maxCandidates = 32 // for each word and each output, so that the work stays linear
	type candidate struct {
		actual, file int
		score        float64
	}
	bestFirst := func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.score, a.score), a.actual-b.actual, a.file-b.file)
	}
	index := map[[2]string][]int{}
	for i, f := range sent {
		if f.paired {
			continue
		}
		for _, word := range words(f.form) {
			for _, port := range f.endpoints {
				index[[2]string{port, word}] = append(index[[2]string{port, word}], i)
			}
		}
	}
	var all []candidate
	for i, a := range actuals {
		if a.counterpart != nil {
			continue
		}
		scores := map[int]float64{}
		for _, word := range words(a.form) {
			files := index[[2]string{a.port, word}]
			for _, file := range files[:min(len(files), maxCandidates)] {
				scores[file] += 1 / float64(len(files)*len(files))
			}
		}
		var own []candidate
		for file, score := range scores {
			own = append(own, candidate{i, file, score})
		}
		slices.SortFunc(own, bestFirst)
		all = append(all, own[:min(len(own), maxCandidates)]...)
	}
	slices.SortFunc(all, bestFirst)
	for _, c := range all {
		actuals[c.actual].pair(sent[c.file])
	}
}

// words returns the distinct words at the start of a text.
func words(text string) []string {
	all := strings.FieldsFunc(text[:min(len(text), 64<<10)], func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	slices.Sort(all)
	return slices.Compact(all)
}
