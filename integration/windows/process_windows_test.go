package windows

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/windows"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// TestMain also serves as the parent adapter, and as the child that it leaves running.
func TestMain(m *testing.M) {
	switch {
	case len(os.Args) == 2 && os.Args[1] == "child":
		time.Sleep(2 * timeout)
	case strings.Contains(os.Args[0], handler.Prefix):
		sdk.Serve(sdk.Adapter{Name: "parent", Version: "1.0.0", Summary: "Starts a child process.", Send: sdk.Sends(openParent)})
	default:
		m.Run()
	}
}

type parentProperties struct {
	PIDFile string `json:"pid_file"`
}

type parentSink struct{}

func (parentSink) Send(context.Context, *sdk.Message) error { return nil }
func (parentSink) Close() error                             { return nil }

func openParent(_ context.Context, p parentProperties, _ sdk.Env) (sdk.Sink, error) {
	child := exec.Command(os.Args[0], "child")
	if err := child.Start(); err != nil {
		return nil, err
	}
	return parentSink{}, os.WriteFile(p.PIDFile, []byte(strconv.Itoa(child.Process.Pid)), 0o644)
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	data, err := os.ReadFile(from)
	must(t, err)
	must(t, os.MkdirAll(filepath.Dir(to), 0o755))
	must(t, os.WriteFile(to, data, 0o755))
}

// installParent installs this program as the parent adapter and returns its path.
func installParent(t *testing.T, dir string) string {
	t.Helper()
	self, err := os.Executable()
	must(t, err)
	path := filepath.Join(dir, handler.Prefix+"parent.exe")
	copyFile(t, self, path)
	return path
}

func openProcess(t *testing.T, pid int) windows.Handle {
	t.Helper()
	process, err := windows.OpenProcess(windows.SYNCHRONIZE|windows.PROCESS_TERMINATE, false, uint32(pid))
	must(t, err)
	t.Cleanup(func() {
		windows.TerminateProcess(process, 1)
		windows.CloseHandle(process)
	})
	return process
}

// awaitChild returns the child of the parent adapter.
func awaitChild(t *testing.T, pidFile string) windows.Handle {
	t.Helper()
	var pid int
	await.Success(t, timeout, func() (err error) {
		text, _ := os.ReadFile(pidFile)
		pid, err = strconv.Atoi(string(text))
		return err
	})
	return openProcess(t, pid)
}

func wantExit(t *testing.T, what string, process windows.Handle) {
	t.Helper()
	if event, err := windows.WaitForSingleObject(process, uint32(timeout.Milliseconds())); event != windows.WAIT_OBJECT_0 {
		t.Fatalf("%s is still running (%v)", what, err)
	}
}

func TestAdapterStartsAndStopsOnWindows(t *testing.T) {
	dir := t.TempDir()
	lock, err := datadir.Open(t.Context(), filepath.Join(dir, "data"))
	must(t, err)
	defer lock.Close()
	runDir, pidFile := t.TempDir(), filepath.Join(dir, "pid")
	h, err := handler.Start(t.Context(), handler.Spec{
		Binary:     handler.Inspect(t.Context(), installParent(t, dir), nil),
		Endpoints:  []*adapterpb.Endpoint{{Name: "out", MaxInFlight: 1, Properties: []byte(`{"pid_file": ` + strconv.Quote(pidFile) + `}`)}},
		RuntimeDir: runDir,
		Inherit:    []*os.File{lock.File()},
		Lease:      func() bootclock.Time { return bootclock.Now().Add(timeout) },
		Receive:    func(*adapterpb.FromAdapter) {},
	})
	must(t, err)
	child := awaitChild(t, pidFile)
	must(t, h.Stop(t.Context()))
	wantExit(t, "the child of the stopped adapter", child)
	if left, _ := os.ReadDir(runDir); len(left) > 0 {
		t.Errorf("the adapter's directory %s was not removed", left[0].Name())
	}
}
