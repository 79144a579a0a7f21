// Package cluster runs a Fairlead cluster as real processes on one machine, for the demo and for
// tests. It starts, signals, queries and stops the nodes. By default they listen on loopback;
// [Config] can give them other addresses and a wrapper command, for example to run each in a
// network namespace.
package cluster

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Config configures [Start].
type Config struct {
	// Binary is the path of the fairlead program. Adapters is the directory of the adapter
	// binaries.
	Binary, Adapters string
	// Dir holds the nodes' data, sockets and logs. Its path must be short enough for Unix sockets.
	Dir   string
	Nodes int
	// Profile is the node file's cluster.profile, default local.
	Profile string
	// TLS generates a CA and node certificates, and enables TLS. Non-loopback addresses require it.
	TLS bool
	// OwnKey generates a gossip key, as TLS does. Otherwise the nodes need the key in the user's home directory.
	OwnKey bool
	// Addresses holds one IP address per node; all nodes then use the same ports. By default,
	// all nodes use loopback with free ports.
	Addresses []string
	// OpenConsole lets local users use the HTTP port without a token. Insecure sets tls.insecure.
	// Neither applies with Join.
	OpenConsole, Insecure bool
	// QueueServers runs a queue server on each node.
	QueueServers bool
	// Join sets the nodes up with `fairlead cluster init` and `fairlead cluster join`, one after
	// the other, instead of writing their node files. Such nodes always use TLS.
	Join bool
	// Witness makes the last node a witness. It needs Join.
	Witness bool
	// Wrap, if set, rewrites the command line of the node with the given zero-based index, for
	// example to run it in a network namespace. The wrapper must exec the original command, so
	// that signals reach the node.
	Wrap func(node int, command []string) []string
}

const (
	// portsPerNode is the number of consecutive ports per node: gossip, cluster, HTTP, queue
	// server and queue clients.
	portsPerNode = 5
	// fixedPort is the first port of a node that has its own address.
	fixedPort = 7946
)

// Cluster is a set of node processes.
type Cluster struct {
	cfg   Config
	Nodes []*Node
	// release frees the reserved ports.
	release []func()
}

// Node is one node. Its directory persists across restarts.
type Node struct {
	Name, Dir string
	cfg       Config
	number    int
	port      int // the first of its ports
	address   string
	socket    string

	mu  sync.Mutex
	cmd *exec.Cmd
	// guardian is the PID that was last identified as the guardian.
	guardian int
	// done is closed when the process has been reaped.
	done chan struct{}
}

// Start writes the node files and starts all nodes.
func Start(cfg Config) (*Cluster, error) {
	if cfg.Profile == "" {
		cfg.Profile = "local"
	}
	c := &Cluster{cfg: cfg}
	ports, err := c.ports()
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	cfg = c.cfg
	var ca *certificates.Certificate
	if cfg.TLS {
		if ca, err = certificates.New(nil, nil); err != nil {
			return nil, fmt.Errorf("create the CA: %w", err)
		}
	}
	if cfg.TLS || cfg.OwnKey {
		if err := cfg.writeGossipKey(); err != nil {
			return nil, fmt.Errorf("create the gossip key: %w", err)
		}
	}
	var join []string
	for i := range cfg.Nodes {
		join = append(join, at(cfg.Addresses[i], ports[i]))
	}
	for i := range cfg.Nodes {
		name := "node-" + string(rune('a'+i))
		n := &Node{
			Name: name, Dir: filepath.Join(cfg.Dir, name), cfg: cfg, number: i, port: ports[i], address: cfg.Addresses[i],
			socket: filepath.Join(cfg.Dir, name+".sock"),
		}
		c.Nodes = append(c.Nodes, n)
		if cfg.Join {
			continue
		}
		if err := n.configure(ports[i], join, ca); err != nil {
			return nil, err
		}
	}
	for i, n := range c.Nodes {
		if cfg.Join {
			if err := n.enroll(c.Nodes[0]); err != nil {
				return nil, errors.Join(err, c.Close())
			}
		}
		err := n.Start()
		if err == nil && i == 0 && cfg.Join && cfg.QueueServers {
			err = n.enableQueueServers()
		}
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	return c, nil
}

// ports returns the first of each node's ports, and fills in the addresses.
func (c *Cluster) ports() (first []int, err error) {
	if n := len(c.cfg.Addresses); n != 0 && n != c.cfg.Nodes {
		return nil, fmt.Errorf("got %d addresses for %d nodes; provide one per node, or none", n, c.cfg.Nodes)
	}
	if len(c.cfg.Addresses) > 0 {
		return slices.Repeat([]int{fixedPort}, c.cfg.Nodes), nil
	}
	for range c.cfg.Nodes {
		port, release, err := freeport.Take(portsPerNode)
		if err != nil {
			return nil, err
		}
		c.release = append(c.release, release)
		c.cfg.Addresses = append(c.cfg.Addresses, "127.0.0.1")
		first = append(first, port)
	}
	return first, nil
}

func at(address string, port int) string { return net.JoinHostPort(address, strconv.Itoa(port)) }

func (n *Node) configure(port int, join []string, ca *certificates.Certificate) error {
	if err := os.MkdirAll(n.Dir, 0o700); err != nil {
		return fmt.Errorf("create the directory of %s: %w", n.Name, err)
	}
	access := ""
	if n.cfg.OpenConsole {
		access = "\n  http_access: open"
	}
	file := fmt.Sprintf(`node:
  name: %s
  data_dir: %q
  adapter_dirs: [%q]
listen:
  gossip: %q
  cluster: %q
  http: %q
  socket: %q%s
log: {level: info, format: text}
cluster:
  name: demo
  bootstrap_expect: %d
  join: [%s]
  profile: %s
`, n.Name, filepath.Join(n.Dir, "data"), n.cfg.Adapters,
		at(n.address, port), at(n.address, port+1), at(n.address, port+2), n.socket, access, n.cfg.Nodes,
		strings.Join(join, ", "), n.cfg.Profile)
	if n.cfg.TLS || n.cfg.OwnKey {
		file += "  gossip_key: ${file:" + n.cfg.gossipKeyFile() + "}\n"
	}
	if ca != nil {
		if err := issue(ca, n.Dir, n.Name, n.address); err != nil {
			return err
		}
		file += "tls: {ca: ca.pem, cert: cert.pem, key: key.pem}\n"
	} else if n.cfg.Insecure {
		file += "tls: {insecure: true}\n"
	}
	if n.cfg.QueueServers {
		file += fmt.Sprintf("queue_server: {enabled: true, listen: %q}\n", at(n.address, port+3))
	}
	return os.WriteFile(n.file(), []byte(file), 0o600)
}

func (n *Node) file() string { return filepath.Join(n.Dir, "node.yaml") }

// LogFile returns the path of the log that all of the node's processes write to.
func (n *Node) LogFile() string { return filepath.Join(n.Dir, "log") }

// Socket returns the path of the node's local API socket.
func (n *Node) Socket() string { return n.socket }

// Console returns the URL of the node's web console.
func (n *Node) Console() string { return "http://" + at(n.address, n.port+2) + "/" }

// Start starts the node's process. On Linux, it is killed when the calling process exits.
func (n *Node) Start() error {
	log, err := os.OpenFile(n.LogFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("open the log of %s: %w", n.Name, err)
	}
	command := []string{n.cfg.Binary, "run", "-c", n.file()}
	if n.cfg.Wrap != nil {
		command = n.cfg.Wrap(n.number, command)
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "FAIRLEAD_ADAPTER_COPIES=off") // these nodes are short-lived, and share a disk
	cmd.Stdout, cmd.Stderr = log, log
	if err := startTied(cmd); err != nil {
		log.Close()
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	done := make(chan struct{})
	n.mu.Lock()
	n.cmd, n.done = cmd, done
	n.mu.Unlock()
	go func() { // exits with the process, which Close kills
		defer close(done)
		_ = cmd.Wait()
		log.Close()
	}()
	return nil
}

// Client returns a client of the node's API.
func (n *Node) Client() (*api.Client, error) { return api.Dial("unix:" + n.socket) }

// Close kills all nodes and waits for them.
func (c *Cluster) Close() error {
	var errs []error
	for _, n := range c.Nodes {
		if n.PID() != 0 {
			errs = append(errs, n.Kill())
		}
	}
	for _, release := range c.release {
		release()
	}
	return errors.Join(errs...)
}

// Node returns a node by name.
func (c *Cluster) Node(name string) *Node {
	for _, n := range c.Nodes {
		if n.Name == name {
			return n
		}
	}
	return nil
}
