package windows

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/svc"
	"golang.org/x/sys/windows/svc/mgr"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// servicePort returns three free ports. Under Wine, the Linux test reserves them.
func servicePort(t *testing.T) int {
	t.Helper()
	if port, err := strconv.Atoi(os.Getenv("FAIRLEAD_TEST_PORT")); err == nil {
		return port
	}
	return takePorts(t)
}

// installService installs a node in dir, with the default adapter directory.
func installService(t *testing.T, dir string, port int) *mgr.Service {
	t.Helper()
	for _, program := range []string{"fairlead.exe", `adapters\fairlead-adapter-file.exe`} {
		copyFile(t, filepath.Join(testcluster.BinDir(t), program), filepath.Join(dir, program))
	}
	installParent(t, filepath.Join(dir, "adapters"))
	nodeFile := filepath.Join(dir, "node.yaml")
	must(t, os.WriteFile(nodeFile, []byte("node: {name: win, data_dir: data}\nlisten: {socket: data/s, "+listenOn(port)+"}\n"+
		"cluster: {name: one, bootstrap_expect: 1, profile: wan}\n"), 0o644))
	manager, err := mgr.Connect()
	must(t, err)
	t.Cleanup(func() { manager.Disconnect() })
	service, err := manager.CreateService(fmt.Sprint("fairlead-test-", os.Getpid()), filepath.Join(dir, "fairlead.exe"), mgr.Config{}, "run", "-c", nodeFile)
	must(t, err)
	t.Cleanup(func() {
		service.Control(svc.Stop)
		service.Delete()
		service.Close()
	})
	must(t, service.SetRecoveryActions([]mgr.RecoveryAction{{Type: mgr.ServiceRestart, Delay: time.Second}}, 60))
	return service
}

func serviceProcess(t *testing.T, service *mgr.Service) windows.Handle {
	t.Helper()
	status, err := service.Query()
	must(t, err)
	return openProcess(t, int(status.ProcessId))
}

func TestServiceMovesFilesAndRecovers(t *testing.T) {
	dir, err := os.MkdirTemp("", "fl") // t.TempDir is too long for a socket
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	in, out, pidFile, log := filepath.Join(dir, "in"), filepath.Join(dir, "out"), filepath.Join(dir, "pid"), filepath.Join(dir, `log\fairlead.log`)
	must(t, os.Mkdir(in, 0o755))
	port := servicePort(t)
	service, client := installService(t, dir, port), dial(t, port)
	testcluster.LogOnFailure(t, log)
	await.Success(t, timeout, func() error { return service.Start() }) // Wine may still be starting its own services
	deploy(t, client, `
hosts: {h: {clustered: true}}
receive_locations: {in: {host: h, adapter: file, endpoint: {directory: '`+in+`', stable_for: 0s}, schedule: {every: 200ms}, to: [out, parent]}}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: '`+out+`', name: "{{filename}}", if_exists: replace, create_directories: true}}
  parent: {host: h, adapter: parent, endpoint: {pid_file: '`+pidFile+`'}}`)
	put(t, in, "a.txt")
	awaitEmpty(t, in)

	child := awaitChild(t, pidFile)
	must(t, windows.TerminateProcess(serviceProcess(t, service), 1))
	wantExit(t, "the adapter's child of the killed node", child)
	if underWine { // which has no recovery actions
		await.Success(t, timeout, func() error { return service.Start() })
	}
	put(t, in, "b.txt")
	awaitEmpty(t, in)

	node := serviceProcess(t, service)
	_, err = service.Control(svc.Stop)
	must(t, err)
	wantExit(t, "the stopped service", node)
	for _, name := range []string{"a.txt", "b.txt"} {
		if got, err := os.ReadFile(filepath.Join(out, name)); string(got) != name {
			t.Errorf("%s has %q (%v), want its name", name, got, err)
		}
	}
	if text, _ := os.ReadFile(log); !strings.Contains(string(text), "node stopped") || strings.Contains(string(text), "chmod") {
		t.Error("the log must show a clean stop, and no advice for Unix")
	}
}
