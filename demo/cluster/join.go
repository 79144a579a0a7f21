package cluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// enrollWithin bounds the setup of one node, including the wait for the first node's election.
const enrollWithin = time.Minute

// enroll writes the node's file as docs/operations.md describes: the first node founds the
// cluster, and the others join it with a token.
func (n *Node) enroll(first *Node, port int) error {
	ctx, cancel := context.WithTimeout(context.Background(), enrollWithin)
	defer cancel()
	if err := os.MkdirAll(n.Dir, 0o700); err != nil {
		return fmt.Errorf("directory of %s: %w", n.Name, err)
	}
	args := []string{"cluster", "init", "demo", "--profile", n.cfg.Profile}
	if n != first {
		var err error
		if args, err = first.joinArguments(ctx); err != nil {
			return err
		}
	}
	args = append(args, "-c", n.file(), "--node", n.Name, "--host", n.address, "--port", strconv.Itoa(port), "--socket", n.socket)
	if out, err := exec.CommandContext(ctx, n.cfg.Binary, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("set up %s: %w: %s", n.Name, err, out)
	}
	file, err := os.ReadFile(n.file())
	if err != nil {
		return err
	}
	file = bytes.Replace(file, []byte("\nnode:\n"), fmt.Appendf(nil, "\nnode:\n  adapter_dirs: [%q]\n", n.cfg.Adapters), 1)
	if n.cfg.QueueServers {
		file = fmt.Appendf(file, "queue_server: {enabled: true, listen: %q}\n", at(n.address, port+3))
	}
	return os.WriteFile(n.file(), file, 0o600)
}

// joinArguments returns the arguments of the command that `fairlead cluster token` prints. It
// retries until the node has started.
func (n *Node) joinArguments(ctx context.Context) ([]string, error) {
	for {
		out, err := exec.CommandContext(ctx, n.cfg.Binary, "--address", "unix:"+n.socket, "cluster", "token").CombinedOutput()
		for line := range strings.Lines(string(out)) {
			if err == nil && strings.HasPrefix(line, "fairlead cluster join ") {
				return strings.Fields(line)[1:], nil
			}
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("get a join token from %s: %w: %s", n.Name, ctx.Err(), out)
		case <-time.After(100 * time.Millisecond):
		}
	}
}
