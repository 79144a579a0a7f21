package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/authority"
)

func newClusterCACommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "ca",
		Short: "Print the CA certificate with which clients verify the nodes",
		Long: `Print the CA certificate of a node on this machine, for --ca, Prometheus and queue clients. The
certificate is public. It changes when you run "fairlead cluster rotate-keys".`,
		Example: "  fairlead cluster ca -c /etc/fairlead/node.yaml > ca.pem",
		Args:    cobra.NoArgs,
		RunE:    func(*cobra.Command, []string) error { return c.printCA() },
	}
}

func (c *cli) printCA() error {
	if c.flags.nodeFile == "" {
		return &usageError{errors.New("name the node file with -c, such as /etc/fairlead/node.yaml")}
	}
	node, err := c.loadNodeFile()
	if err != nil {
		return err
	}
	if node.TLS.CA == "" {
		return &usageError{errors.New("this node has no CA; with listen.http_tls, its certificate is console.pem in its data directory")}
	}
	data, err := os.ReadFile(node.TLS.CA)
	if err != nil {
		return fmt.Errorf("read the CA certificate: %w", err)
	}
	var public string // a user's own file may also contain a key
	for _, cert := range authority.Certificates(data) {
		public += string(authority.EncodeCertificate(cert))
	}
	if public == "" {
		return fmt.Errorf("%s contains no certificate", node.TLS.CA)
	}
	return c.print(map[string]string{"ca": public}, func(p *page) {
		for line := range strings.Lines(public) {
			p.linef(plain, "%s", strings.TrimSpace(line))
		}
	})
}
