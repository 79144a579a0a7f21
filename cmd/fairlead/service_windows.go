package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/svc"

	"github.com/fairlead-io/fairlead/internal/lib/acl"
)

// maxServiceLog is the size above which the log is rotated when the service starts.
const maxServiceLog = 16 << 20

const (
	restartService = "Restart-Service fairlead"
	stopService    = "Stop-Service fairlead"
)

// packagedNodeFile is the node file that the archive has next to the program. Its data directory and
// socket have their own default paths.
var packagedNodeFile = func() string {
	program, _ := os.Executable() // on failure, no node file matches
	return filepath.Join(filepath.Dir(program), "node.yaml")
}()

// underServiceManager runs the command, as a Windows service if it was started as one. A service
// has no standard error, so it logs to log\fairlead.log next to the program.
func underServiceManager(ctx context.Context, env environment, command func(context.Context, environment) int) int {
	if is, err := svc.IsWindowsService(); err != nil || !is {
		return command(ctx, env)
	}
	if log, err := serviceLog(env.executable); err == nil {
		defer func() { _ = log.Close() }()
		env.out, env.err = log, log
		_ = debug.SetCrashOutput(log, debug.CrashOptions{}) // the node also runs without it
	}
	s := &service{ctx: ctx, log: env.err, run: func(ctx context.Context) int { return command(ctx, env) }}
	if err := svc.Run("fairlead", s); err != nil {
		return exitFailed
	}
	return s.code
}

func serviceLog(executable string) (*os.File, error) {
	dir := filepath.Join(filepath.Dir(executable), "log")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	_ = acl.Restrict(dir) // a service account may lack the right, and the log has no secrets
	name := filepath.Join(dir, "fairlead.log")
	if info, err := os.Stat(name); err == nil && info.Size() > maxServiceLog {
		_ = os.Rename(name, name+".1") // on failure, keep appending to the current log
	}
	return os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
}

// service runs the command as a Windows service.
type service struct {
	ctx  context.Context
	run  func(context.Context) int
	log  io.Writer
	code int
}

// Execute implements svc.Handler. A stop request drains the node, like SIGTERM on Unix.
func (s *service) Execute(args []string, requests <-chan svc.ChangeRequest, status chan<- svc.Status) (bool, uint32) {
	const accepted = svc.AcceptStop | svc.AcceptPreShutdown | svc.AcceptShutdown
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	done := make(chan int, 1)
	go func() { done <- s.run(ctx) }() // exits when ctx is canceled
	status <- svc.Status{State: svc.Running, Accepts: accepted}
	if len(args) > 0 { // the first is the service's name
		if err := raisePreshutdownTimeout(args[0], stopTimeout+stopReserve); err != nil {
			_, _ = fmt.Fprintf(s.log, "warning: cannot raise the service's preshutdown timeout, so a reboot may interrupt the drain: %v; "+
				"set PreshutdownTimeout as described in docs/how-to/windows.md\n", err)
		}
	}
	for {
		select {
		case s.code = <-done:
			if s.code != 0 && s.code != exitInvalid && ctx.Err() == nil {
				// By default, Windows runs the recovery actions only for a service that exits
				// without reporting that it has stopped.
				os.Exit(s.code)
			}
			status <- svc.Status{State: svc.StopPending}
			return s.code != 0, uint32(s.code)
		case r := <-requests:
			switch r.Cmd {
			case svc.Interrogate:
				status <- r.CurrentStatus
			case svc.Stop, svc.PreShutdown, svc.Shutdown:
				status <- svc.Status{State: svc.StopPending, WaitHint: uint32((stopTimeout).Milliseconds())}
				cancel()
			}
		}
	}
}

// raisePreshutdownTimeout makes a reboot wait for the service. By default, Windows waits 10 seconds.
func raisePreshutdownTimeout(name string, atLeast time.Duration) error {
	var millis, needed uint32
	info := (*byte)(unsafe.Pointer(&millis)) // SERVICE_PRESHUTDOWN_INFO has only this field
	err := withService(name, windows.SERVICE_QUERY_CONFIG, func(h windows.Handle) error {
		return windows.QueryServiceConfig2(h, windows.SERVICE_CONFIG_PRESHUTDOWN_INFO, info, uint32(unsafe.Sizeof(millis)), &needed)
	})
	if err != nil || int64(millis) >= atLeast.Milliseconds() {
		return err
	}
	millis = uint32(atLeast.Milliseconds())
	return withService(name, windows.SERVICE_CHANGE_CONFIG, func(h windows.Handle) error {
		return windows.ChangeServiceConfig2(h, windows.SERVICE_CONFIG_PRESHUTDOWN_INFO, info)
	})
}

// withService opens a service with only the given access, because its account may have no more.
func withService(name string, access uint32, use func(windows.Handle) error) error {
	wide, err := windows.UTF16PtrFromString(name)
	if err != nil {
		return err
	}
	manager, err := windows.OpenSCManager(nil, nil, windows.SC_MANAGER_CONNECT)
	if err != nil {
		return err
	}
	defer func() { _ = windows.CloseServiceHandle(manager) }()
	handle, err := windows.OpenService(manager, wide, access)
	if err != nil {
		return err
	}
	defer func() { _ = windows.CloseServiceHandle(handle) }()
	return use(handle)
}
