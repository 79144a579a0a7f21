package dependencies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
	"github.com/fairlead-io/fairlead/runtime/config"
)

var errNotMounted = errors.New("nothing is mounted there")

// closeTimeout is how long a stopping node waits for its canceled checks.
const closeTimeout = time.Second

// checker runs checks with a timeout. A call that is blocked in the kernel cannot be canceled, so
// later checks share it instead of starting another goroutine or process.
type checker struct {
	run    func(context.Context, config.Dependency) error
	ctx    context.Context
	cancel context.CancelFunc

	mu    sync.Mutex
	calls map[string]*call
}

type call struct {
	// ctx ends with the call or its timeout. Its cause is the result, with errPassed for success.
	ctx      context.Context
	returned chan struct{}
}

var errPassed = errors.New("passed")

func newChecker(commandDir string, env []string) *checker {
	c := &checker{calls: map[string]*call{}, run: func(ctx context.Context, d config.Dependency) error {
		switch {
		case len(d.Command) > 0:
			return checkCommand(ctx, commandDir, env, d.Command)
		case d.Port != "":
			return checkPort(ctx, d.Port)
		}
		return checkMount(d.Mount)
	}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

func (c *checker) check(ctx context.Context, d config.Dependency) error {
	running := c.start(d)
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-running.ctx.Done():
	}
	if err := context.Cause(running.ctx); !errors.Is(err, errPassed) {
		return err
	}
	return nil
}

// start returns the running call for a dependency, or starts one.
func (c *checker) start(d config.Dependency) *call {
	key := fmt.Sprint(d.Target(), d.Timeout)
	if d.Mount != "" { // a call can stay blocked on a mount that has been replaced
		key += mountIDs(filepath.Clean(d.Mount))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if running := c.calls[key]; running != nil {
		return running
	}
	ctx, finish := context.WithCancelCause(c.ctx)
	timer := time.AfterFunc(d.Timeout.D(), func() { finish(fmt.Errorf("no response within %v", d.Timeout.D())) })
	running := &call{ctx: ctx, returned: make(chan struct{})}
	c.calls[key] = running
	go func() {
		defer close(running.returned)
		defer timer.Stop()
		err := c.run(ctx, d)
		c.mu.Lock()
		delete(c.calls, key)
		c.mu.Unlock()
		finish(cmp.Or(err, errPassed))
	}()
	return running
}

// close cancels the running checks, and waits briefly so that their programs are killed.
func (c *checker) close() {
	c.cancel()
	c.mu.Lock()
	calls := maps.Clone(c.calls)
	c.mu.Unlock()
	timeout := time.After(closeTimeout)
	for _, running := range calls {
		select {
		case <-running.returned:
		case <-timeout:
			return
		}
	}
}

func checkMount(path string) error {
	if !filepath.IsAbs(path) {
		return errors.New("not an absolute path on this operating system")
	}
	mounted, err := isMounted(filepath.Clean(path))
	if err == nil && !mounted || errors.Is(err, fs.ErrNotExist) {
		return errNotMounted
	}
	return err
}

// checkPort omits addresses from its errors: they can vary, and each new text costs a ledger entry.
func checkPort(ctx context.Context, address string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		_ = conn.Close()
		return nil
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("cannot resolve the host name")
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}

// checkCommand discards the program's output, which may contain secrets.
func checkCommand(ctx context.Context, dir string, env, words []string) error {
	path, err := commanddir.Find(dir, words[0])
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, path, words[1:]...)
	cmd.Env = env
	return runTree(cmd)
}
