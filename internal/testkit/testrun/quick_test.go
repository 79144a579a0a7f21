package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestQuickPassAndGateRunEachShortTestOnce(t *testing.T) {
	needGotestsum(t)
	source := func(tests int) string {
		text := recording
		for i := range tests {
			text += fmt.Sprintf("\nfunc Test%d(t *testing.T) { t.Run(`sub`, record) }", i)
		}
		return text
	}
	all := module(t, map[string]string{
		"small/p_test.go":              source(minQuickTests - 1),
		"large/p_test.go":              source(minQuickTests),
		"mixed/p_test.go":              source(minQuickTests),
		"integration/compat/p_test.go": source(1),
	})
	quick, rest := splitShort(all, []test{{"mixed", "Test1"}, {"mixed", "TestRenamed"}, {"small", "Test1"}})
	r, err := newRunner(t.Output(), all, nil, false)
	must(t, err)
	wantRuns := func(want map[string]int) {
		t.Helper()
		for dir, n := range want {
			ran := slices.Sorted(strings.FieldsSeq(read(t, dir+"/ran")))
			if len(ran) != n || len(slices.Compact(slices.Clone(ran))) != n {
				t.Errorf("%s ran %s; want %d different tests", dir, ran, n)
			}
		}
	}

	must(t, r.run(quick))
	if !slices.Equal(quick.dirs, []string{"large", "mixed"}) {
		t.Errorf("the quick pass builds %s; want large and mixed", quick.dirs)
	}
	wantRuns(map[string]int{"large": minQuickTests, "mixed": minQuickTests - 1})

	must(t, r.run(rest))
	wantRuns(map[string]int{"large": minQuickTests, "mixed": minQuickTests, "small": minQuickTests - 1, "integration/compat": 1})
}

func TestSlowTestsExist(t *testing.T) {
	for dir, names := range namesByDir(slowTests()) {
		source := testSource(t, dir)
		for _, name := range names {
			if !strings.Contains(source, "\nfunc "+name+"(") {
				t.Errorf("%s %s does not exist; update slow.txt", dir, name)
			}
		}
	}
}
