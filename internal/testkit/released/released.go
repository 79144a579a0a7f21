// Package released lists Fairlead's releases, and builds them from the repository's history for the
// compatibility, upgrade and regression tests. The compatibility and regression tests normally read
// recordings instead, and build a release only to record it or to confirm its recording.
//
// Builds are cached by commit and Go version in fairlead/released under [os.UserCacheDir].
// Concurrent processes may share the cache, and it is safe to delete between test runs.
package released

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// Release is a version whose stored data must keep working.
type Release struct {
	Version string
	Commit  string
	// adapters are the packages that tests need in the release's adapter directory.
	adapters []string
}

// The releases, oldest first.
var (
	First = Release{Version: "0.1.0", Commit: "5b3f638", adapters: []string{
		"plugins/file", "plugins/queue", "plugins/ftp", "plugins/pop3",
	}}

	Second = Release{Version: "0.2.0", Commit: "1be2c5d", adapters: []string{
		"plugins/file", "plugins/queue", "cmd/fairlead-queue-server", "plugins/ftp", "plugins/pop3",
	}}

	Third = Release{Version: "0.3.0", Commit: "bbff9ea", adapters: []string{
		"plugins/file", "plugins/queue", "cmd/fairlead-queue-server", "plugins/ftp", "plugins/http", "plugins/sql", "plugins/steps",
		"plugins/pop3", "plugins/imap", "plugins/sftp",
	}}

	Fourth = Release{Version: "0.4.0", Commit: "6ce38ab", adapters: []string{
		"plugins/file", "plugins/queue", "cmd/fairlead-queue-server", "plugins/ftp", "plugins/http", "plugins/sql", "plugins/steps",
		"plugins/pop3", "plugins/imap", "plugins/sftp", "plugins/http-poll", "plugins/fairlead-batch",
	}}

	Fifth = Release{Version: "0.5.0", Commit: "3b7c4c7", adapters: Fourth.adapters}

	Sixth = Release{Version: "0.6.0", Commit: "3d17c8a4", adapters: Fourth.adapters}

	Seventh = Release{Version: "0.7.0", Commit: "f1ab214e", adapters: Fourth.adapters}

	Eighth = Release{Version: "0.8.0", Commit: "14a5f9bb", adapters: Fourth.adapters}

	All = []Release{First, Second, Third, Fourth, Fifth, Sixth, Seventh, Eighth}
)

// Latest returns the most recent release.
func Latest() Release { return All[len(All)-1] }

// Programs returns the release's fairlead binary and its adapter directory. Callers must not modify
// them.
func (r Release) Programs(t testing.TB) (binary, adapters string) {
	t.Helper()
	var source string
	dir := filepath.Join(cacheDir(t), r.Commit)
	build := func(file, pkg string) {
		ensure(t, file, func(out string) {
			if source == "" {
				source = r.Source(t)
			}
			Run(t, source, "go", "build", "-ldflags=-s -w -X main.commit="+r.Commit, "-o", out, "./"+pkg)
		})
	}
	binary, adapters = filepath.Join(dir, "fairlead"), filepath.Join(dir, "adapters")
	build(binary, "cmd/fairlead")
	for _, pkg := range r.adapters {
		build(filepath.Join(adapters, path.Base(strings.Replace(pkg, "plugins/", "fairlead-adapter-", 1))), pkg)
	}
	return binary, adapters
}

// Source unpacks the release into a temporary directory.
func (r Release) Source(t testing.TB) string {
	t.Helper()
	r.requireHistory(t)
	checkout := strings.TrimSpace(Run(t, "", "git", "rev-parse", "--show-toplevel"))
	dir, archive := t.TempDir(), filepath.Join(t.TempDir(), "source.tar")
	Run(t, checkout, "git", "archive", "-o", archive, r.Commit)
	Run(t, dir, "tar", "-x", "-f", archive)
	return dir
}

// File returns the content of one source file of the release.
func (r Release) File(t testing.TB, name string) []byte {
	t.Helper()
	r.requireHistory(t)
	return []byte(Run(t, "", "git", "show", r.Commit+":"+name))
}

// Files returns the release's source files below the given directories. It leaves out directories
// that the release does not have.
func (r Release) Files(t testing.TB, dirs ...string) fs.FS {
	t.Helper()
	r.requireHistory(t)
	checkout := strings.TrimSpace(Run(t, "", "git", "rev-parse", "--show-toplevel"))
	present := strings.Fields(Run(t, checkout, "git", append([]string{"ls-tree", "--name-only", r.Commit}, dirs...)...))
	if len(present) == 0 {
		t.Fatalf("release %s has none of the directories %v", r.Version, dirs)
	}
	archive := Run(t, checkout, "git", append([]string{"archive", "--format=zip", "-0", r.Commit}, present...)...)
	files, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatalf("read the files of release %s: %v", r.Version, err)
	}
	return files
}

// requireHistory skips the test if the checkout lacks the release, or fails it if
// FAIRLEAD_REQUIRE_UPGRADE is set.
func (r Release) requireHistory(t testing.TB) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", r.Commit+"^{commit}").CombinedOutput()
	if err == nil {
		return
	}
	stop := t.Skipf
	if os.Getenv("FAIRLEAD_REQUIRE_UPGRADE") != "" {
		stop = t.Fatalf
	}
	stop("commit %s is not in this checkout (git: %v %s); fetch the whole history", r.Commit, err, bytes.TrimSpace(out))
}

// BuildFlags are the Makefile's flags. Builds that use them share its compiled packages.
const BuildFlags = "-buildvcs=false -trimpath -tags=grpcnotrace -gcflags=all=-dwarf=false"

// Run runs a program in dir with the Makefile's build environment, and returns its standard output.
func Run(t testing.TB, dir, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOFLAGS="+BuildFlags)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", program, strings.Join(args, " "), err, out, &stderr)
	}
	return string(out)
}
