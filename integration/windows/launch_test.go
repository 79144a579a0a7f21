package windows

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

const mingw = "x86_64-w64-mingw32-gcc"

func TestAdapterStartsAndStopsOnWindows(t *testing.T) {
	if testing.Short() {
		t.Skip("cross-compiles for Windows")
	}
	for _, program := range []string{"wine", "wineserver", mingw} {
		if _, err := exec.LookPath(program); err != nil || runtime.GOARCH != "amd64" {
			t.Skip("needs Wine and MinGW on amd64: integration/servers/install wine")
		}
	}
	prefix := t.TempDir()
	env := append(os.Environ(), "WINEPREFIX="+prefix, "WINEDEBUG=-all", "WINEDLLOVERRIDES=mscoree,mshtml=",
		"GOOS=windows", "CGO_ENABLED=0")
	// Output goes to a file, because Wine's background processes would keep a pipe open.
	run := func(dir string, args ...string) (string, error) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
		defer cancel()
		out, err := os.CreateTemp(prefix, "output")
		if err != nil {
			return "", err
		}
		defer out.Close()
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, env, out, out
		err = cmd.Run()
		text, _ := os.ReadFile(out.Name())
		return string(text), err
	}
	must := func(dir string, args ...string) string {
		t.Helper()
		out, err := run(dir, args...)
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
		return out
	}
	t.Cleanup(func() { // only the server of this prefix
		run(".", "wineserver", "-k")
		run(".", "wineserver", "-w")
	})

	drive := filepath.Join(prefix, "drive_c")
	must(".", "wine", "wineboot", "-i")
	must(".", mingw, "-shared", "-o", filepath.Join(drive, "windows/system32/bcryptprimitives.dll"), "testdata/prng.c", "-ladvapi32")
	must(".", "go", "build", "-o", filepath.Join(drive, "launch.exe"), "./testdata/launch")
	if err := os.Link(filepath.Join(drive, "launch.exe"), filepath.Join(drive, "fairlead-adapter-idle.exe")); err != nil {
		t.Fatal(err)
	}
	if out := must(drive, "wine", "launch.exe"); !strings.Contains(out, "started and stopped") {
		t.Errorf("got %q, want the adapter started and stopped", out)
	}
}
