package released

import (
	"path/filepath"
	"testing"
)

const (
	// Module is the path of Fairlead's Go module.
	Module = "github.com/fairlead-io/fairlead"

	apidiffVersion = "v0.0.0-20261211212107-2c960c75c82f"
)

// APIDiff returns the path of the apidiff program.
func APIDiff(t testing.TB) string {
	t.Helper()
	program := filepath.Join(cacheDir(t), "apidiff-"+apidiffVersion, "apidiff")
	ensure(t, program, func(out string) {
		dir := filepath.Dir(out)
		Run(t, dir, "env", "GOBIN="+dir, "go", "install", "golang.org/x/exp/cmd/apidiff@"+apidiffVersion)
	})
	return program
}

// API returns the path of a file with the release's export data, for [APIDiff].
func (r Release) API(t testing.TB) string {
	t.Helper()
	apidiff := APIDiff(t)
	file := filepath.Join(filepath.Dir(apidiff), r.Commit+".export")
	ensure(t, file, func(out string) { Run(t, r.Source(t), apidiff, "-m", "-w", out, Module) })
	return file
}
