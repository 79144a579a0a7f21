package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// sample is a package whose tests cover each way that a test can end.
const sample = `package sample

import ("os"; "testing"; "time")

func TestPass(t *testing.T)    { t.Log("quiet log") }
func TestSkipA(t *testing.T)   { t.Log("quiet log"); t.Skip("needs a server") }
func TestSkipB(t *testing.T)   { t.Skip("needs a server") }
func TestSkipC(t *testing.T)   { t.SkipNow() }
func TestFail(t *testing.T)    { t.Log("parent log"); t.Run("sub", func(t *testing.T) { t.Error("wrong answer") }) }
func TestPanic(t *testing.T)   { panic("boom") }
func TestExit(t *testing.T)    { println("last words"); os.Exit(3) }
func TestWaiting(t *testing.T) { t.Parallel() }
func TestHang(t *testing.T)    { time.Sleep(time.Hour) }
`

func TestRun(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"go.mod":                "module sample\n\ngo 1.26\n",
		"sample_test.go":        sample,
		"broken/broken_test.go": "package broken\n\nvar _ = missing\n",
		"empty/empty.go":        "package empty\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	for _, c := range []struct {
		name, args string
		ok         bool
		want       []string
	}{
		{"pass and skip", "-run Pass|Skip . ./empty", true, []string{
			"ok  \tsample\t", "2  needs a server (sample TestSkipA and 1 more)", "1  no reason given (sample TestSkipC)",
			"s  sample TestPass\n", "PASS: 1 passed, 0 failed, 3 skipped (tests and subtests) in 1 packages",
		}},
		{"failure, then another run", "-run Fail . -- -vet=off -run Pass .", false, []string{
			"parent log", "wrong answer", "FAIL\tsample\t", "ok  \tsample\t", "  sample TestFail/sub\n", "FAIL: 1 passed, 2 failed",
		}},
		{"panic", "-run Panic .", false, []string{"panic: boom", "sample_test.go:10"}},
		{"exit", "-run Exit .", false, []string{"last words", "sample TestExit (did not finish)"}},
		{"timeout", "-timeout 1s -run Waiting|Hang .", false, []string{"test timed out", "sample TestHang (did not finish)", " 1 failed"}},
		{"build error", "-run Pass . ./broken", false, []string{"undefined: missing", "[build failed]", "package sample/broken"}},
		{"no match", "-run Nothing .", false, []string{"ran no tests"}},
		{"only skips", "-run Skip .", false, []string{"ran no tests"}},
		{"bad flag", "-count=many .", false, []string{"go test: exit status"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out strings.Builder
			if ok := run(&out, "go", strings.Fields("-vet=off "+c.args)); ok != c.ok {
				t.Errorf("run returned %v, want %v", ok, c.ok)
			}
			for _, want := range c.want {
				if !strings.Contains(out.String(), want) {
					t.Errorf("output lacks %q", want)
				}
			}
			if strings.Contains(out.String(), "quiet log") {
				t.Error("output has the log of a test that did not fail")
			}
			t.Log(out.String())
		})
	}
}

func TestSummaryListsTheFiveSlowestTests(t *testing.T) {
	var out strings.Builder
	r := newReport(&out)
	for i, name := range []string{"A", "B", "C", "D", "E", "F", "A/parallel"} {
		r.add(fmt.Appendf(nil, `{"Action":"run","Package":"p","Test":%q}`, name))
		r.add(fmt.Appendf(nil, `{"Action":"pass","Package":"p","Test":%q,"Elapsed":%d}`, name, i))
	}
	r.summarize(0)
	const want = "Slowest tests:\n   6.0s  p A\n   5.0s  p F\n   4.0s  p E\n   3.0s  p D\n   2.0s  p C\n\n"
	if !strings.Contains(out.String(), want) {
		t.Errorf("got:\n%s\nwant:\n%s", &out, want)
	}
}

func TestPackageWithoutAResultFails(t *testing.T) {
	var out strings.Builder
	r := newReport(&out)
	r.add([]byte(`{"Action":"output","Package":"p","Output":"last words\n"}`))
	r.failUnfinished()
	if len(r.failures) != 1 || !strings.Contains(out.String(), "last words") {
		t.Errorf("failures %q, output:\n%s", r.failures, &out)
	}
}
