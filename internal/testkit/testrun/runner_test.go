package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == execCommand {
		main()
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}

// module changes to a new module with these files.
func module(t *testing.T, files map[string]string) packages {
	t.Helper()
	t.Chdir(t.TempDir())
	files["go.mod"] = "module sample\n\ngo 1.27\n"
	for name, content := range files {
		must(t, os.MkdirAll(filepath.Dir(name), 0o700))
		must(t, os.WriteFile(name, []byte(content), 0o600))
	}
	all, err := listPackages()
	must(t, err)
	return all
}

func needGotestsum(t *testing.T) {
	t.Helper()
	if os.Getenv("GOTESTSUM") == "" || testing.Short() {
		t.Skip("compiles tests, and needs the path of gotestsum in GOTESTSUM")
	}
}

const endings = `package p

import ("os"; "testing"; "time")

func TestPass(t *testing.T)    { t.Log("quiet log") }
func TestSkipA(t *testing.T)   { t.Log("quiet log"); t.Skip("needs a server") }
func TestSkipB(t *testing.T)   { t.SkipNow() }
func TestFail(t *testing.T)    { t.Log("parent log"); t.Run("sub", func(t *testing.T) { t.Error("wrong answer") }) }
func TestPanic(t *testing.T)   { panic("boom") }
func TestExit(t *testing.T)    { println("last words"); os.Exit(3) }
func TestHang(t *testing.T)    { time.Sleep(time.Hour) }
`

func TestEveryEndingIsReported(t *testing.T) {
	needGotestsum(t)
	all := module(t, map[string]string{"p/p_test.go": endings, "broken/b_test.go": "package broken\n\nvar _ = missing\n"})
	allowed := skipRules{regexp.MustCompile("p TestSkipA: needs a server")}
	for _, c := range []struct {
		name, flags string
		ok          bool
		want        []string
	}{
		{"allowed skip", "-run=Pass|SkipA", true, []string{"PASS: 1 passed, 0 failed, 1 skipped"}},
		{"other skip", "-run=Pass|Skip", false, []string{"p TestSkipB: no reason given", "FAIL: 1 passed, 1 failed, 2 skipped"}},
		{"failure", "-run=Fail|Pass", false, []string{"parent log", "wrong answer", "  FAIL p TestFail/sub\n", "FAIL: 1 passed, 2 failed"}},
		{"panic", "-run=Panic", false, []string{"panic: boom", "p_test.go:9"}},
		{"exit", "-run=Exit", false, []string{"last words", "FAIL p TestExit"}},
		{"timeout", "-timeout=2s -run=Hang", false, []string{"test timed out", "FAIL p TestHang"}},
		{"build error", "-run=Pass ./broken", false, []string{"undefined: missing", "FAIL package broken"}},
		{"no match", "-run=Nothing", false, []string{"ran no tests"}},
		{"bad flag", "-count=many", false, []string{"sample tests: exit status"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out strings.Builder
			r, err := newRunner(&out, resultsDir, all, allowed, false)
			must(t, err)
			must(t, r.run(job{name: "sample", dirs: []string{"p"}, flags: strings.Fields(c.flags)}))
			if err := summarize(&out, resultsDir, r.results, true, 0); (err == nil) != c.ok {
				t.Errorf("got %v, want success to be %v", err, c.ok)
			}
			for _, want := range c.want {
				if !strings.Contains(out.String(), want) {
					t.Errorf("output lacks %q:\n%s", want, &out)
				}
			}
			if got := read(t, resultsDir+"/failed.txt"); c.name == "panic" && !strings.Contains(got, "p_test.go:9") || c.ok && got != "" {
				t.Errorf("failed.txt:\n%s", got)
			}
			if strings.Contains(out.String(), "quiet log") {
				t.Errorf("output has the log of a test that did not fail:\n%s", &out)
			}
		})
	}
}

const recording = `package p

import ("fmt"; "os"; "testing")

func record(t *testing.T) {
	f, _ := os.OpenFile("ran", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	defer f.Close()
	fmt.Fprintf(f, "%s:%v\n", t.Name(), testing.Short())
}

func slow(t *testing.T) {
	if testing.Short() { t.Skip("slow") }
	record(t)
}
`

func TestEachTestRunsOnce(t *testing.T) {
	needGotestsum(t)
	all := module(t, map[string]string{
		"a/p_test.go": recording + `
func TestA(t *testing.T)     { record(t) }
func TestAB(t *testing.T)    { slow(t) }
func TestFails(t *testing.T) { record(t); t.Fail() }
func TestMixed(t *testing.T) { t.Run("x/(y|[", record); t.Run("z", record); t.Run("z", slow) }
func TestSized(t *testing.T) { if testing.Short() { t.Attr("shortened", "true") }; t.Run("sub", record) }`,
		"b/p_test.go": recording + `
func TestAlone(t *testing.T) { if !testing.Short() && os.Getenv("FAIRLEAD_TEST_ROUND") == "shared" { t.Attr("solo", "required"); t.SkipNow() }; slow(t) }
func TestA(t *testing.T)     { slow(t) }`,
	})
	r, err := newRunner(t.Output(), resultsDir, all, nil, false)
	must(t, err)
	must(t, r.run(job{name: "short", dirs: all.dirs(), flags: []string{"-short"}}))
	r, err = newRunner(t.Output(), resultsDir, all, nil, true)
	must(t, err)
	must(t, longPass(r, job{dirs: all.dirs()}))
	for file, want := range map[string]string{
		"a/ran": "TestA:true TestFails:true TestMixed/x/(y|[:true TestMixed/z:true TestSized/sub:true TestAB:false TestMixed/z#01:false TestSized/sub:false",
		"b/ran": "TestA:false TestAlone:false",
	} {
		if got := strings.Fields(read(t, file)); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s: got %s, want %s", file, got, want)
		}
	}
	if failures, left := r.results.failures(), r.results.with(skipped, shortened); !slices.Equal(failures, []string{"a TestFails"}) || len(left) > 0 {
		t.Errorf("got failures %q and skips %q, want only the failure of the short pass", failures, left)
	}
}

func TestResumedRunAddsToTheResults(t *testing.T) {
	needGotestsum(t)
	all := module(t, map[string]string{"p/p_test.go": endings})
	for i, c := range []struct {
		run    string
		strict bool
		want   string
	}{
		{"SkipB|Pass", false, "PASS: 1 passed, 0 failed, 1 skipped"},
		{"Fail", false, "FAIL: 1 passed, 2 failed"},
		{"Pass", true, "FAIL: 1 passed, 3 failed"}, // the skip was tolerated until now
	} {
		var out strings.Builder
		r, err := newRunner(&out, resultsDir, all, nil, i > 0)
		must(t, err)
		must(t, r.run(job{name: "sample", dirs: []string{"p"}, flags: []string{"-run=" + c.run}}))
		err = summarize(&out, resultsDir, r.results, c.strict, 0)
		if (err != nil) != strings.HasPrefix(c.want, "FAIL") || !strings.Contains(out.String(), c.want) {
			t.Errorf("run %d: got %v, want %q:\n%s", i+1, err, c.want, &out)
		}
	}
}

func TestSummaryIsShortAndDetailsGoToFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll(resultsDir, 0o700))
	rs := newResults("sample", nil)
	for i := range 20 {
		rs.add(test{"p", fmt.Sprint("Fail", i)}, result{outcome: failed, seconds: float64(i)})
		rs.add(test{"p", fmt.Sprint("Fail", i)}, result{outcome: passed})
		rs.add(test{"p", fmt.Sprint("Skip", i)}, result{outcome: skipped, reason: "needs a server"})
	}
	var out strings.Builder
	if err := summarize(&out, resultsDir, rs, false, 0); !errors.Is(err, errFailed) || strings.Count(out.String(), "\n") > 10 {
		t.Errorf("got %v, want a failure in ten lines at most:\n%s", err, &out)
	}
	if got := read(t, resultsDir+"/skipped.txt"); strings.Count(got, ": needs a server\n") != 20 {
		t.Errorf("skipped.txt:\n%s", got)
	}
	if got := read(t, resultsDir+"/slowest.txt"); !strings.HasPrefix(got, "  19.0s  p Fail19\n  18.0s  p Fail18\n") {
		t.Errorf("slowest.txt:\n%s", got)
	}
}

func TestPackageWithoutAResultFails(t *testing.T) {
	file := filepath.Join(t.TempDir(), "events")
	must(t, os.WriteFile(file, []byte(`{"Action":"start","Package":"sample/p"}`), 0o600))
	rs := newResults("sample", nil)
	if _, err := rs.read(file); err != nil || !slices.Equal(rs.failures(), []string{"package p"}) {
		t.Errorf("got %q, %v", rs.failures(), err)
	}
}

func TestAllowedSkipNeedsAReason(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rules")
	must(t, os.WriteFile(file, []byte("# Why.\np TestA\n\np TestB\n"), 0o600))
	if _, err := readSkipRules(file); !strings.Contains(fmt.Sprint(err), "rules:4: add a comment") {
		t.Errorf("got %v, want an error at line 4", err)
	}
}

func TestChangesAffectTheirImporters(t *testing.T) {
	all := module(t, map[string]string{
		"low/p.go": "package p", "low/p_test.go": "package p",
		"mid/p.go":                     `package p; import _ "sample/low"`,
		"top/p_test.go":                `package p_test; import _ "sample/mid"`,
		"integration/manual/p_test.go": "package p",
	})
	for file, want := range map[string]string{
		"low/p.go":           "[low] [low top]",
		"low/assets/page.js": "[low] [low top]",
		"low/p_test.go":      "[low] [low]",
		"low/testdata/x":     "[low] [low]",
		"mid/removed.go":     "[] [top]",
		"README.md":          "[integration/manual] [integration/manual]",
		"go.mod":             "[] [integration/manual low top]",
		"LICENSE":            "[] []",
	} {
		edited, affected := all.affectedBy([]string{file})
		if got := fmt.Sprint(edited.dirs(), affected.dirs()); got != want {
			t.Errorf("%s: got %s, want %s", file, got, want)
		}
	}
}
