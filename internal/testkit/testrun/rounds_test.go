package main

import (
	"slices"
	"strings"
	"testing"
)

const postponing = `package p

import ("errors"; "flag"; "fmt"; "os"; "os/exec"; "strings"; "testing"; "time"; "sample/solo")

// record returns how often the test has started.
func record(t *testing.T) int {
	f, _ := os.OpenFile("ran", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	defer f.Close()
	fmt.Fprintln(f, t.Name())
	text, _ := os.ReadFile("ran")
	return strings.Count(string(text), t.Name()+"\n")
}

var slow = errors.New("the node is not ready")

func TestShortLease(t *testing.T) { t.Run("a", alone); t.Run("b", alone); t.Run("shared", func(t *testing.T) { record(t) }) }

func alone(t *testing.T) {
	t.Parallel()
	solo.Require(t)
	record(t)
	if flag.Lookup("test.parallel").Value.String() != "1" { t.Error("not alone") }
}

func TestSlowOnce(t *testing.T)   { if record(t) == 1 { solo.Retry(t, slow) } }
func TestSlowAlone(t *testing.T)  { solo.Require(t); if record(t) == 1 { solo.Retry(t, slow) } }
func TestSlowAlways(t *testing.T) { record(t); solo.Retry(t, slow) }

func TestLoss(t *testing.T)       { if record(t) == 1 { t.Fatal("lost") } }
func TestDuplicate(t *testing.T)  { if record(t) == 1 { t.Error("duplicated"); solo.Retry(t, slow) } }
func TestTwoOwners(t *testing.T)  { if record(t) == 1 { t.Cleanup(func() { t.Error("two owners") }); solo.Retry(t, slow) } }

func TestRenamed(t *testing.T) { t.Run(fmt.Sprint(time.Now().UnixNano()), func(t *testing.T) { solo.Require(t) }) }

func TestChild(t *testing.T) {
	if os.Getenv("CHILD") != "" { solo.Require(t); record(t); return }
	t.Setenv("CHILD", "1")
	exec.Command(os.Args[0], "-test.run=TestChild").Run()
}

func TestRace(t *testing.T) {
	record(t)
	n, done := 0, make(chan bool)
	go func() { n++; close(done) }()
	n++
	<-done
	solo.Retry(t, slow)
}
`

func TestOnlyTimeoutsRunAgain(t *testing.T) {
	needGotestsum(t)
	all := module(t, map[string]string{"solo/solo.go": read(t, "../solo/solo.go"), "p/p_test.go": postponing})
	var out strings.Builder
	r, err := newRunner(&out, resultsDir, all, nil, false)
	must(t, err)
	must(t, r.run(job{name: "sample", dirs: []string{"p"}, race: true}))

	want := "TestShortLease/shared TestSlowOnce TestSlowAlways TestLoss TestDuplicate TestTwoOwners TestChild TestRace " +
		"TestShortLease/a TestShortLease/b TestSlowAlone " +
		"TestSlowOnce TestSlowAlone TestSlowAlways"
	got := strings.Fields(strings.ReplaceAll(read(t, "p/ran"), "/b\nTestShortLease/a", "/a\nTestShortLease/b"))
	if !slices.Equal(got, strings.Fields(want)) {
		t.Errorf("ran %s, want %s\n%s", got, want, &out)
	}
	var failures []string
	for _, name := range r.results.failures() {
		failures = append(failures, strings.TrimRight(name, "0123456789"))
	}
	if want := []string{"p TestDuplicate", "p TestLoss", "p TestRace", "p TestRenamed/", "p TestSlowAlways", "p TestTwoOwners"}; !slices.Equal(failures, want) {
		t.Errorf("got failures %q, want %q", failures, want)
	}
	out.Reset()
	summarize(&out, resultsDir, r.results, false, 0)
	for _, want := range []string{"timed out, and ran once more", "p TestSlowOnce\n", "p TestSlowAlone\n", "the node is not ready"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the summary lacks %q:\n%s", want, &out)
		}
	}
}

func TestRequiredTestFailsIfMissingOrSkipped(t *testing.T) {
	needGotestsum(t)
	r, err := newRunner(t.Output(), resultsDir, module(t, map[string]string{"p/p_test.go": endings}), nil, false)
	must(t, err)
	must(t, r.require(job{name: "sample"}, []test{{"p", "TestPass"}, {"p", "TestPass/gone"}, {"p", "TestSkipA"}}))
	if got, want := r.results.failures(), []string{"p TestPass/gone", "p TestSkipA"}; !slices.Equal(got, want) {
		t.Errorf("got failures %q, want %q", got, want)
	}
}

func TestPostponedParentRunsOnlyTheListedSubtests(t *testing.T) {
	listed := job{}.only([]test{{"p", "TestA/x"}, {"p", "TestB"}, {"p", "TestC"}})
	later := listed.only([]test{{"p", "TestA"}, {"p", "TestB/y"}})
	if got, want := filter("run", namesIn("p", later.run))[0], "-test.run=^TestA$/^x$|^TestB$/^y$"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
