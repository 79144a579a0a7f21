package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/demo/options"
)

// demoDir creates a directory in which `fairlead demo` finds the files it needs.
func demoDir(t *testing.T, dir string) string {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"fairlead-adapter-ftp", options.Program} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestDemoPassesItsFlagsToTheDemoProgram(t *testing.T) {
	adapters := demoDir(t, t.TempDir())
	var got options.Options
	env := environment{executable: "/opt/fairlead", execProgram: func(_ string, args []string) error {
		flags := pflag.NewFlagSet(options.Program, pflag.ContinueOnError)
		flags.String("binary", "", "")
		got.Flags(flags)
		return flags.Parse(args[1:])
	}}
	// The demo program rejects --timeout, so global flags must not be passed on.
	r := fairleadIn(t, env, "demo", "--timeout=1m", "--adapters", adapters,
		"--nodes=5", "--items=7", "--size=9", "--rate=11", "--cause=stop", "--keep", "--json")
	want := options.Options{Adapters: adapters, Nodes: 5, Items: 7, Size: 9, Rate: 11, Cause: "stop", Keep: true, JSON: true}
	if r.code != exitOK || got != want {
		t.Errorf("exit status %d %s\n got %+v\nwant %+v", r.code, r.err, got, want)
	}
}
