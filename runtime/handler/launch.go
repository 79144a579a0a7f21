package handler

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// StartTimeout is how long a plugin may take to send its handshake, and then to describe
	// itself.
	StartTimeout = 10 * time.Second
	// KillWithin is how long a process may still exist after SIGKILL, unless Spec.KillWithin
	// is set. Only a process that is blocked in the kernel takes that long.
	KillWithin = 2 * time.Second
	// closeTimeout limits the cleanup after the process has exited.
	closeTimeout = 5 * time.Second
	// exitTimeout is how long a plugin may take to exit on request.
	exitTimeout = 2500 * time.Millisecond
)

// launchSpec describes the file to run and how to run it.
type launchSpec struct {
	name, path, sha256 string
	copyPath           string
	base               string
	inherit            []*os.File
	env                []string
	log                *slog.Logger
	timeout            time.Duration
	// described means that Scan already has the binary's description.
	described bool
	// kill is Spec.KillWithin; killFuncs is replaced in tests.
	kill      time.Duration
	killFuncs killFuncs
}

// instance is a launched adapter process with its connection.
type instance struct {
	spec    launchSpec
	dir     *socketDir
	proc    *process
	adapter adapterpb.AdapterClient
	steps   adapterpb.StepsClient
	conn    *grpc.ClientConn

	mu sync.Mutex
	// disconnect makes go-plugin shut the adapter down. It is nil until the client exists.
	disconnect func()
	closing    bool

	closeOnce sync.Once
	closed    chan struct{}
}

// launch starts the plugin and connects to it. On failure, no process remains and the error
// explains how to fix the problem.
func launch(ctx context.Context, s launchSpec) (*instance, error) {
	dir, err := newSocketDir(s.base)
	if err != nil {
		return nil, fmt.Errorf("adapter %s: create socket directory: %w", s.name, err)
	}
	i := &instance{spec: s, dir: dir, proc: newProcess(s, dir.path), closed: make(chan struct{})}

	ctx, cancel := context.WithTimeoutCause(ctx, s.timeout, ErrStartTimeout)
	defer cancel()
	connected := make(chan error, 1)
	go func() { connected <- i.connect() }()
	select {
	case err = <-connected:
	case <-ctx.Done():
		// connect returns once the process has exited.
		if i.proc.finish(s.kill) == nil {
			<-connected //nolint:errcheck // it fails because of the kill
		}
		err = context.Cause(ctx)
	}
	if err == nil {
		return i, nil
	}
	if left := i.close(0); left != nil {
		return nil, left
	}
	return nil, i.explain(err, i.proc.exitError(true))
}

// discard closes an instance that failed with err and returns the error to report.
func (i *instance) discard(err error) error {
	if left := i.close(0); left != nil {
		return fmt.Errorf("%w (original error: %w)", left, err)
	}
	return err
}

// describe returns the adapter's description of itself.
func (i *instance) describe(ctx context.Context) (*adapterpb.Description, error) {
	ctx, cancel := context.WithTimeout(ctx, i.spec.timeout)
	defer cancel()
	d, err := i.adapter.Describe(ctx, &adapterpb.DescribeRequest{})
	if err != nil {
		return nil, i.callError(ctx, "describe", err)
	}
	return d, nil
}

// callError returns the error for a failed unary call: the process's exit error if it exited,
// and otherwise the adapter's error.
func (i *instance) callError(ctx context.Context, what string, err error) error {
	wait := pipesGrace
	if status.Code(err) == codes.Unavailable {
		wait = exitTimeout // the connection closes first, and on a busy machine long before the exit
	}
	if ctx.Err() == nil && i.proc.wait(wait) {
		return i.proc.exitError(true)
	}
	return fmt.Errorf("adapter %s: %s: %s (%s)", i.spec.name, what,
		status.Convert(err).Message(), status.Code(err))
}

// close asks the plugin to exit and kills its process group after grace. It returns once neither
// the process nor its descendants exist, or with a *SurvivesError after a bounded time. It is
// idempotent and safe for concurrent use.
func (i *instance) close(grace time.Duration) error {
	i.shutDown()
	if i.waitClosed(grace) {
		return i.proc.finish(i.spec.kill)
	}
	err := i.proc.finish(i.spec.kill)
	switch {
	case err != nil:
		i.spec.log.Error("adapter process did not exit after SIGKILL",
			"adapter", i.spec.name, "error", err)
	case !i.waitClosed(closeTimeout):
		i.spec.log.Error("adapter process exited, but its connection is still open",
			"adapter", i.spec.name)
	}
	return err
}

// shutDown asks the plugin to exit and then frees its resources.
func (i *instance) shutDown() {
	i.closeOnce.Do(func() {
		go func() { // closes i.closed when it ends
			defer close(i.closed)
			i.mu.Lock()
			disconnect := i.disconnect
			i.closing = true
			i.mu.Unlock()
			if disconnect != nil {
				disconnect()
			}
			if i.proc.pid() != 0 && i.proc.wait(closeTimeout) {
				<-i.proc.drained
			}
			i.dir.remove()
		}()
	})
}

// onClose registers disconnect to be called when the instance closes, or calls it now if the
// instance is already closed.
func (i *instance) onClose(disconnect func()) {
	i.mu.Lock()
	i.disconnect = disconnect
	closing := i.closing
	i.mu.Unlock()
	if closing {
		disconnect()
	}
}

func (i *instance) waitClosed(d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-i.closed:
		return true
	case <-t.C:
		return false
	}
}

// explain turns a startup error into one that describes what is wrong with the binary. exited is
// the process's exit error, if it has exited.
func (i *instance) explain(err error, exited *ExitError) error {
	name, path := i.spec.name, i.spec.path
	var handshake, stray string
	select {
	case <-i.proc.handshakeCh:
		handshake = i.proc.handshake
		stray = i.proc.firstStray
	default:
	}
	stray = plaintext.Shorten(stray, 80)
	onlyStrays := handshake == "" && stray != ""
	exitedItself := exited != nil && !i.proc.killedByUs()
	crashed := exitedItself && exited.Code != 0
	switch {
	case errors.Is(err, ErrStartTimeout) && onlyStrays: // a slow adapter, or another program
		return reasonf(errors.Join(ErrStartTimeout, ErrNotPlugin), "adapter %s: %s did not respond within %v of starting: "+
			"it printed %q instead of a handshake; check that it is an adapter and that the machine is not overloaded", name, path, i.spec.timeout, stray)
	case errors.Is(err, ErrStartTimeout):
		return reasonf(ErrStartTimeout, "adapter %s: %s did not respond within %v of starting; check that it is an adapter and that the machine is not overloaded", name, path, i.spec.timeout)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("adapter %s: start: %w", name, err)
	case i.proc.pid() == 0:
		return err // the error of start is already complete
	case onlyStrays && !crashed:
		return reasonf(ErrNotPlugin, "adapter %s: %s is not a fairlead adapter: "+
			"it printed %q instead of a handshake, which must follow within %d lines", name, path, stray, maxStrayLines)
	case handshake == "" && exitedItself:
		return exited
	case handshake == "":
		return reasonf(ErrNotPlugin, "adapter %s: %s is not a fairlead adapter: "+
			"it closed its standard output without a handshake", name, path)
	}
	if _, e := i.checkHandshake(handshake); e != nil {
		return e
	}
	if exitedItself {
		return exited
	}
	return fmt.Errorf("adapter %s: start %s: %w", name, path, err)
}

// checkHandshake validates a line that matches handshakeLine, and returns its protocol version.
func (i *instance) checkHandshake(handshake string) (version int, err error) {
	parts := strings.Split(strings.TrimSpace(handshake), "|")
	version, err = strconv.Atoi(parts[1])
	if err == nil && version == 0 { // go-plugin's default
		return 0, reasonf(ErrProtocol, "adapter %s: %s declares no protocol version; in its plugin.ServeConfig, replace Plugins with VersionedPlugins: wire.ServerPlugins(server), or call sdk.Serve", i.spec.name, i.spec.path)
	}
	supported := err == nil && version <= protocol.ProtocolVersion
	if !supported || parts[0] != strconv.Itoa(plugin.CoreProtocolVersion) {
		return 0, reasonf(ErrProtocol, "adapter %s: %s uses protocol version %s, but this version of fairlead supports 1 to %d; install an adapter built with a compatible SDK", i.spec.name, i.spec.path, parts[1], protocol.ProtocolVersion)
	}
	if parts[4] != string(plugin.ProtocolGRPC) {
		return 0, reasonf(ErrNotPlugin, "adapter %s: %s is not a fairlead adapter: it uses protocol %q instead of grpc",
			i.spec.name, i.spec.path, parts[4])
	}
	return version, nil
}
