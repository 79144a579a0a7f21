package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// defaultAddress is the socket of a node with the default settings.
var defaultAddress = func() string {
	_, socket := config.DefaultPaths()
	return "unix:" + socket
}()

const (
	addressEnv     = "FAIRLEAD_ADDRESS"
	contextEnv     = "FAIRLEAD_CONTEXT"
	tokenEnv       = "FAIRLEAD_TOKEN"
	authorityEnv   = "FAIRLEAD_CA"
	certificateEnv = "FAIRLEAD_CERT"
	keyEnv         = "FAIRLEAD_KEY"
)

// connection is a node's address and the files that hold the credentials for it.
type connection struct {
	Address   string `json:"address" yaml:"address"`
	CA        string `json:"ca,omitempty" yaml:"ca,omitempty"`
	TokenFile string `json:"token_file,omitempty" yaml:"token_file,omitempty"`
	Cert      string `json:"cert,omitempty" yaml:"cert,omitempty"`
	Key       string `json:"key,omitempty" yaml:"key,omitempty"`
}

// connectionFlags are the global flags that select a node and authenticate to it.
type connectionFlags struct {
	connection
	token       string
	nodeFile    string
	contextName string
}

func (c *cli) addConnectionFlags(root *cobra.Command) {
	f, to := root.PersistentFlags(), &c.flags
	f.StringVar(&to.Address, "address", "", "node to connect to: unix:/path or http(s)://host:port (default: $"+addressEnv+", the current context, or "+defaultAddress+")")
	f.StringVarP(&to.nodeFile, "config", "c", "", "node file of a node on this machine; connect to its socket")
	f.StringVar(&to.contextName, "context", "", "saved context to connect with (default: $"+contextEnv+")")
	f.StringVar(&to.TokenFile, "token-file", "", "file that contains an API token")
	f.StringVar(&to.token, "token", "", "API token; other users can see command arguments, so prefer --token-file or $"+tokenEnv)
	f.StringVar(&to.CA, "ca", "", "PEM file with the CA that signed the node's certificate (default: $"+authorityEnv+")")
	f.StringVar(&to.Cert, "cert", "", "PEM file with your client certificate (default: $"+certificateEnv+")")
	f.StringVar(&to.Key, "key", "", "PEM file with the client certificate's key (default: $"+keyEnv+", or the certificate file)")
	root.MarkFlagsMutuallyExclusive("token", "token-file")
	must(root.MarkPersistentFlagFilename("config", "yaml", "yml", "toml", "json"))
	for _, name := range []string{"ca", "cert", "key"} {
		must(root.MarkPersistentFlagFilename(name, "pem"))
	}
	must(root.RegisterFlagCompletionFunc("context", c.completeContexts))
}

// dial returns a client for the selected node. It does not connect yet.
func (c *cli) dial() (*api.Client, error) {
	if client := c.nextClient; client != nil {
		c.nextClient = nil
		return client, nil
	}
	to, err := c.selectConnection()
	if err != nil {
		return nil, err
	}
	client, err := api.Dial(to.Address)
	if err == nil {
		err = c.authenticate(client, to)
	}
	if err != nil {
		return nil, &usageError{err}
	}
	c.lastClient = client
	return client, nil
}

// selectConnection combines the flags, the environment and the saved contexts. A context that is
// not named by --context applies only if nothing else gives an address, so that its credentials
// never go to a node of another cluster.
func (c *cli) selectConnection() (connection, error) {
	to := c.flags.connection
	if to.Address == "" && c.flags.nodeFile != "" {
		n, err := c.loadNodeFile()
		if err != nil {
			return to, err
		}
		to.Address = "unix:" + n.Listen.Socket
	}
	if c.flags.contextName == "" {
		if to.Address = cmp.Or(to.Address, c.env.getenv(addressEnv)); to.Address != "" {
			return to, nil
		}
	}
	saved, err := c.activeContext()
	if err != nil {
		return to, &usageError{err}
	}
	if to.Address == "" {
		if c.implied == "" {
			if c.implied, err = c.impliedAddress(saved); err != nil {
				return to, &usageError{err}
			}
		}
		to.Address = cmp.Or(saved.Address, c.implied)
	}
	to.CA, to.TokenFile = cmp.Or(to.CA, saved.CA), cmp.Or(to.TokenFile, saved.TokenFile)
	if to.Cert == "" {
		to.Cert, to.Key = saved.Cert, cmp.Or(to.Key, saved.Key)
	}
	return to, nil
}

// loadNodeFile reads the file of the global --config flag. It does not resolve references, which
// may point to files that only the service user can read.
func (c *cli) loadNodeFile() (*config.Node, error) {
	return config.LoadNode(c.flags.nodeFile, config.Offline(), config.WithEnvironment(os.Environ), config.WithAdapterDirs(c.adapterDirs(nil)))
}

func (c *cli) authenticate(client *api.Client, to connection) error {
	client.Token = c.flags.token
	// A token in the environment belongs to the address there, which --context replaces.
	if c.flags.contextName == "" || c.env.getenv(addressEnv) == "" {
		client.Token = cmp.Or(client.Token, c.env.getenv(tokenEnv))
	}
	if c.flags.token == "" && to.TokenFile != "" {
		data, err := os.ReadFile(to.TokenFile)
		if err != nil {
			return fmt.Errorf("read the token file: %w", err)
		}
		if client.Token = strings.TrimSpace(string(bom.Strip(data))); client.Token == "" {
			return fmt.Errorf("token file %s is empty", to.TokenFile)
		}
	}
	if err := c.useCertificate(client, to); err != nil {
		return err
	}
	source, ca := "load the CA", to.CA
	if ca == "" {
		source, ca = "$"+authorityEnv, c.env.getenv(authorityEnv)
	}
	if ca == "" {
		return nil
	}
	if err := client.Trust(ca); err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	return nil
}

// useCertificate sets the client certificate. A certificate from the environment or the default
// location is used only for https addresses; an explicit one is always loaded.
func (c *cli) useCertificate(client *api.Client, to connection) error {
	cert, key := to.Cert, cmp.Or(to.Key, c.env.getenv(keyEnv))
	if cert == "" {
		if !strings.HasPrefix(client.Address(), "https://") {
			return nil
		}
		if cert = c.env.getenv(certificateEnv); cert == "" {
			cert = filepath.Join(c.env.configDir, "fairlead", "client.pem")
			if _, err := os.Stat(cert); err != nil || c.env.configDir == "" {
				return nil
			}
		}
	}
	return client.Identify(cert, cmp.Or(key, cert))
}
