package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// fakeMake has the parts one and two. While a part runs, it evaluates DURING.
const fakeMake = `#!/bin/sh
case "$*" in
*test-parts*) printf 'one first part\ntwo second part\n' ;;
*test-all*) [ -z "$FAIRLEAD_MISHAPS" ] && eval "$DURING" ;;
esac
`

// ciCheckout changes to a new repository with .ci/run, in which the programs that it calls do nothing.
func ciCheckout(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	script, programs := read(t, "../../../.ci/run"), t.TempDir()
	for name := range strings.FieldsSeq("make gcc jq protoc mkfs.ext4 mkfs.xfs curl ip tc bridge chromium debootstrap ruff mypy actionlint") {
		must(t, os.WriteFile(filepath.Join(programs, name), []byte(fakeMake), 0o700))
	}
	t.Setenv("PATH", programs+":"+os.Getenv("PATH"))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Chdir(t.TempDir())
	must(t, os.Mkdir(".ci", 0o700))
	must(t, os.WriteFile(".ci/run", []byte(script), 0o700))
}

func TestPartCountsOnlyForItsCleanCommit(t *testing.T) {
	ciCheckout(t)
	const commit = "git add -A && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m next"
	passed := regexp.MustCompile(`(?m)^passed +\S+ +(\S+)`)
	for _, c := range []struct {
		command string
		ok      bool
		want    string
	}{
		{"git init -q && " + commit, true, ""},
		{".ci/run full three", false, ""},
		{"FAIRLEAD_MISHAPS=kill .ci/run full one", true, "one"},
		{"touch new", true, ""},
		{".ci/run full two && rm new", true, "one"},
		{"DURING='touch new' .ci/run full two && rm new", true, "one"},
		{"touch new && DURING='rm new' .ci/run full two", true, "one"},
		{`DURING='[ "${*#*=one}" = "$*" ]' .ci/run full one two`, false, "two"}, // one fails
		{".ci/run full one", true, "one two"},
		{commit, true, ""},
		{"DURING='" + commit + "' .ci/run full one", true, ""},
	} {
		if out, err := exec.Command("sh", "-c", c.command).CombinedOutput(); (err == nil) != c.ok {
			t.Fatalf("%s: got %v, want success to be %v:\n%s", c.command, err, c.ok, out)
		}
		status, err := exec.Command(".ci/run", "status").CombinedOutput()
		var got []string
		for _, m := range passed.FindAllStringSubmatch(string(status), -1) {
			got = append(got, m[1])
		}
		if strings.Join(got, " ") != c.want || err == nil {
			t.Fatalf("after %s: got %q and error %v, want %q and an error, because lint has not run:\n%s", c.command, got, err, c.want, status)
		}
	}
}
