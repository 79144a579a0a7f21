package main

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func newClusterInitCommand(c *cli) *cobra.Command {
	p := newNodePlace()
	var profile string
	cmd := &cobra.Command{
		Use:   "init CLUSTER",
		Short: "Make the first node of a new cluster, with certificates and keys",
		Long: `Make the first node of a new cluster: a node file, and in the data directory a certificate
authority, the node's certificate and the key that encrypts gossip. Then start the node.
'fairlead cluster token' admits others.

Certificates renew by themselves. The API answers at listen.http with a token only;
commands on this machine go by the node's socket.`,
		Example: "  fairlead cluster init edi\n  fairlead cluster init edi -c /etc/fairlead/node.yaml --host 10.0.0.11",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if !config.ValidName(args[0]) {
				return &usageError{fmt.Errorf("%q cannot be a cluster's name: want small letters, digits and dashes", args[0])}
			}
			if err := p.completeWithHost(); err != nil {
				return &usageError{err}
			}
			credentials, err := found(args[0], p)
			if err != nil {
				return err
			}
			made, err := p.write(nodeFileValues{Cluster: args[0], Profile: profile}, credentials)
			if err != nil {
				return err
			}
			return c.print(made, func(page *page) {
				made.table(page)
				page.say(plain, "then admit others:  %sfairlead cluster token", made.environment())
			})
		},
	}
	p.flags(cmd)
	cmd.Flags().StringVar(&profile, "profile", "lan", "times of gossip, ledger and leases: local (all nodes on one machine), lan, wan")
	must(cmd.RegisterFlagCompletionFunc("profile", cobra.FixedCompletions([]string{"local", "lan", "wan"}, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

// found makes what a new cluster and its first node need.
func found(cluster string, p *nodePlace) (authority.Credentials, error) {
	now := time.Now()
	a, err := authority.New(cluster, now)
	if err != nil {
		return authority.Credentials{}, err
	}
	node, err := a.Issue(p.node, p.host, now)
	if err != nil {
		return authority.Credentials{}, err
	}
	founding, err := a.Encode()
	if err != nil {
		return authority.Credentials{}, err
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	gossip := base64.StdEncoding.EncodeToString(key) + "\n"
	return authority.Credentials{CA: a.PEM(), Node: node, GossipKey: []byte(gossip), Founding: founding}, nil
}

// onlyAddress is the address by which others reach this machine, if there can be no doubt.
func onlyAddress(addresses func() ([]net.Addr, error)) (string, error) {
	all, err := addresses()
	if err != nil {
		return "", fmt.Errorf("addresses of this machine: %w; give one with --host", err)
	}
	var found []string
	for _, a := range all {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() && ip.IP.To4() != nil {
			found = append(found, ip.IP.String())
		}
	}
	switch len(found) {
	case 0:
		return "127.0.0.1", nil
	case 1:
		return found[0], nil
	}
	return "", errors.New("say with --host by which address other nodes reach this machine: " + strings.Join(found, ", "))
}

// packaged is the node file of the packages, whose data and socket have places of their own.
const packaged = "/etc/fairlead/node.yaml"

// nodePlace says where a new node lives.
type nodePlace struct {
	file, dataDir, socket string
	node, host            string
	port                  int
}

func newNodePlace() *nodePlace { return &nodePlace{} }

func (p *nodePlace) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVarP(&p.file, "config", "c", "node.yaml", "node file to write")
	f.StringVar(&p.dataDir, "data-dir", "", "data directory (default: data beside the node file; of "+packaged+" /var/lib/fairlead)")
	f.StringVar(&p.socket, "socket", "", "socket for the commands (default: in the data directory; of "+packaged+" /run/fairlead/fairlead.sock)")
	f.StringVar(&p.node, "node", "", "the node's name (default: the host name)")
	f.StringVar(&p.host, "host", "", "address or name by which other nodes reach this machine")
	f.IntVar(&p.port, "port", 7946, "first of the node's three ports: gossip, cluster, http")
	must(cmd.MarkFlagFilename("config", "yaml", "yml"))
	must(cmd.MarkFlagDirname("data-dir"))
}

// completeWithHost is complete for a node that nobody can tell its address.
func (p *nodePlace) completeWithHost() (err error) {
	if p.host == "" {
		if p.host, err = onlyAddress(net.InterfaceAddrs); err != nil {
			return err
		}
	}
	return p.complete()
}

var errDataDirTaken = errors.New("belongs to a node already")

// complete fills in the defaults and refuses places that are taken.
func (p *nodePlace) complete() (err error) {
	if p.file, err = filepath.Abs(p.file); err != nil {
		return err
	}
	dataDir, socket := filepath.Join(filepath.Dir(p.file), "data"), ""
	if p.file == packaged {
		dataDir, socket = "/var/lib/fairlead", "/run/fairlead/fairlead.sock"
	}
	if p.dataDir == "" {
		p.dataDir = dataDir
	}
	if p.dataDir, err = filepath.Abs(p.dataDir); err != nil {
		return err
	}
	if p.socket == "" {
		p.socket = socket
	}
	if p.socket == "" {
		p.socket = filepath.Join(p.dataDir, "fairlead.sock")
	}
	if p.socket, err = filepath.Abs(p.socket); err != nil {
		return err
	}
	if p.node == "" {
		name, err := os.Hostname()
		if err != nil {
			return fmt.Errorf("host name: %w; give the node's name with --node", err)
		}
		p.node, _, _ = strings.Cut(strings.ToLower(name), ".")
	}
	switch {
	case !config.ValidName(p.node):
		return fmt.Errorf("%q cannot be a node's name: give one with --node, of small letters, digits and dashes", p.node)
	case p.port < 1 || p.port > 65533:
		return fmt.Errorf("port %d: want 1 to 65533, for this one and the two above", p.port)
	}
	for _, taken := range []string{"raft", "tls"} {
		if _, err := os.Stat(filepath.Join(p.dataDir, taken)); err == nil {
			return fmt.Errorf("%s %w: stop the node and move the folders raft and tls out of it, or give another with --data-dir", p.dataDir, errDataDirTaken)
		}
	}
	return nil
}

func hostOf(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	return host
}
