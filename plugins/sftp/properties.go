package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
	"github.com/fairlead-io/fairlead/sdk/proxy"
)

const defaultPort = "22"

// connection holds the properties common to receive locations and send ports.
type connection struct {
	Address               string       `json:"address" reach:"22" jsonschema:"required,minLength=1" jsonschema_description:"Server address, as host or host:port. The default port is 22."`
	User                  string       `json:"user" destination:"true" jsonschema:"required,minLength=1" jsonschema_description:"User name to log in with."`
	Password              sdk.Secret   `json:"password,omitempty" jsonschema_description:"Password for password and keyboard-interactive authentication. Together with private_key, it is the second factor for servers that require both."`
	PrivateKey            sdk.Secret   `json:"private_key,omitempty" jsonschema_description:"Private key in OpenSSH or PEM format, including PKCS#8. This is the key itself, not a path; use a reference such as ${file:/etc/fairlead/partner.key}."`
	Passphrase            sdk.Secret   `json:"passphrase,omitempty" jsonschema_description:"Passphrase for an encrypted private_key."`
	Agent                 string       `json:"agent,omitempty" jsonschema_description:"Path of an SSH agent's socket on the node. The agent's keys are offered at login."`
	HostKeys              []string     `json:"host_keys,omitempty" jsonschema_description:"Accepted host keys, as SHA-256 fingerprints (pasted from ssh-keygen -l, PuTTY or WinSCP) or as public keys (ssh-ed25519 AAAA...). Either host_keys or known_hosts is required."`
	KnownHosts            string       `json:"known_hosts,omitempty" local:"true" jsonschema_description:"Path of an OpenSSH known_hosts file. It must exist on every node that can own the host."`
	InsecureIgnoreHostKey bool         `json:"insecure_ignore_host_key" jsonschema:"default=false" jsonschema_description:"Skip host key verification. For testing only: an attacker on the network can steal the password and the files."`
	Ciphers               []string     `json:"ciphers,omitempty" jsonschema_description:"Ciphers to offer, in order of preference. Defaults to all supported secure ciphers."`
	KeyExchanges          []string     `json:"key_exchanges,omitempty" jsonschema_description:"Key exchange methods to offer, in order of preference. Defaults to all supported secure methods, then diffie-hellman-group14-sha1."`
	MACs                  []string     `json:"macs,omitempty" jsonschema_description:"Message authentication codes to offer, in order of preference. Defaults to all supported secure MACs."`
	HostKeyAlgorithms     []string     `json:"host_key_algorithms,omitempty" jsonschema_description:"Host key algorithms to accept, in order of preference. Defaults to all supported secure algorithms."`
	Connections           int          `json:"connections" jsonschema:"minimum=1,maximum=64,default=2" jsonschema_description:"Maximum number of concurrent connections to the server. Each carries up to 16 operations at a time."`
	MaxConnectionAge      sdk.Duration `json:"max_connection_age" jsonschema:"default=0s" jsonschema_description:"Maximum time for which a connection is reused, for servers that limit session length. 0s means no limit."`
	Timeout               sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"Maximum time that connecting, logging in, a request or a transfer may go without progress."`
	netconf.Proxy

	noSync bool // a send port's disable_fsync
}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	connection
	files.Selection
	files.PickupOptions
	Directory   string `json:"directory" jsonschema:"default=." jsonschema_description:"Directory to read. A relative path is resolved against the login directory."`
	IgnoreSizes bool   `json:"ignore_sizes" jsonschema:"default=false" jsonschema_description:"Accept files that are shorter than their listed size. Use it only for servers that always report wrong sizes, such as some mainframes, because truncated transfers then go undetected."`
}

// Reads declares which files a location reads.
func (receiveProperties) Reads() sdk.Reads { return files.Reads() }

// JSONSchemaExtend declares the default of max_in_flight.
func (receiveProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{Messages: 128}.Declare(s)
}

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	connection
	files.Placement
	files.UploadMode
	Directory          sdk.Template `json:"directory" destination:"path" jsonschema:"default=." jsonschema_description:"Directory to write to. A relative path is resolved against the login directory. May contain {{now:2006/01}} and context properties; a property's value cannot add path elements or escape the directory."`
	Name               sdk.Template `json:"name" destination:"true" jsonschema:"default={{fairlead.id}}" jsonschema_description:"File name. May contain {{filename}} (the original file name), {{fairlead.id}}, {{now:20060102T150405Z}} (when the message was received) and context properties. Including {{fairlead.id}} makes the name unique, which is the most reliable way for the port to tell whether a message has arrived."`
	TemporaryDirectory string       `json:"temporary_directory,omitempty" jsonschema_description:"Directory for uploads in progress, on the same file system as directory. A relative path is resolved against the login directory. Defaults to directory."`
	Resume             bool         `json:"resume" jsonschema:"default=false" jsonschema_description:"Resume an interrupted upload if more than 1 MiB has been written. The existing data is not verified, so do not use this with servers that can lose written data in a crash."`
	DisableFsync       bool         `json:"disable_fsync" jsonschema:"default=false" jsonschema_description:"Do not ask the server to sync uploads to disk, for servers that offer fsync@openssh.com but fail it. A crash of the server can then lose a delivered file."`
}

// Writes declares where a port writes its files.
func (sendProperties) Writes() sdk.Writes { return files.Writes() }

var (
	_ sdk.Properties = receiveProperties{}
	_ sdk.Properties = sendProperties{}
)

// Validate checks the constraints that the schema cannot express.
func (p receiveProperties) Validate() error {
	errs := slices.Concat(p.connection.problems(), p.Selection.ProblemsWith(p.PickupOptions), p.PickupOptions.Problems(p.Directory))
	errs = append(errs, checkDirectory("directory", p.Directory), checkDirectory("move_to", p.MoveTo.String()))
	return errors.Join(errs...)
}

// Validate checks the constraints that the schema cannot express.
func (p sendProperties) Validate() error {
	errs := append(p.connection.problems(), p.Placement.Problems()...)
	errs = append(errs, files.DirectoryProblem("directory", p.Directory), checkDirectory("temporary_directory", p.TemporaryDirectory))
	if strings.ContainsAny(p.Name.String(), "/\\\x00") {
		errs = append(errs, sdk.PropertyErrorf("name", "%q contains a slash, a backslash or a NUL; put the path in the directory property", p.Name))
	}
	errs = append(errs, p.inPlaceProblems()...)
	return errors.Join(errs...)
}

func (p sendProperties) inPlaceProblems() []error {
	needsTemporary := map[string]bool{"temporary_directory": p.TemporaryDirectory != "", "resume": p.Resume}
	errs := p.Conflicts(p.Placement, needsTemporary)
	for property, set := range needsTemporary {
		if set {
			errs = append(errs, p.WithAppend(property))
		}
	}
	return errs
}

func checkDirectory(property, dir string) error {
	if strings.ContainsRune(dir, 0) {
		return sdk.PropertyErrorf(property, "contains a NUL")
	}
	return nil
}

func (c connection) problems() []error {
	errs := c.Proxy.Problems()
	if _, err := c.hostPort(); err != nil {
		errs = append(errs, sdk.PropertyErrorf("address", "%v; use host or host:port", err))
	}
	if c.Password.Reveal() == "" && c.PrivateKey.Reveal() == "" && c.Agent == "" {
		errs = append(errs, sdk.PropertyErrorf("password", "is missing; set password, private_key or agent to log in"))
	}
	if c.Passphrase.Reveal() != "" && c.PrivateKey.Reveal() == "" {
		errs = append(errs, sdk.PropertyErrorf("passphrase", "has no effect without private_key"))
	}
	if c.PrivateKey.Reveal() != "" {
		if _, err := c.signer(); err != nil {
			errs = append(errs, err)
		}
	}
	errs = append(errs, c.hostKeyProblems()...)
	if c.Timeout.D() <= 0 {
		errs = append(errs, sdk.PropertyErrorf("timeout", "must be greater than 0s"))
	}
	if c.MaxConnectionAge.D() < 0 {
		errs = append(errs, sdk.PropertyErrorf("max_connection_age", "is %v; must be 0s (no limit) or greater", c.MaxConnectionAge.D()))
	}
	return append(errs, c.algorithmProblems()...)
}

func (c connection) hostKeyProblems() []error {
	var errs []error
	for i, text := range c.HostKeys {
		if _, err := parseHostKeys(text); err != nil {
			errs = append(errs, sdk.PropertyErrorf(fmt.Sprintf("host_keys.%d", i), "%v", err))
		}
	}
	known := len(c.HostKeys) > 0 || c.KnownHosts != ""
	switch {
	case !known && !c.InsecureIgnoreHostKey:
		errs = append(errs, sdk.PropertyErrorf("host_keys", "is missing; set host_keys or known_hosts so that the server can be verified; "+
			"get the fingerprints with ssh-keyscan HOST | ssh-keygen -lf - and confirm them with the server's administrator"))
	case known && c.InsecureIgnoreHostKey:
		errs = append(errs, sdk.PropertyErrorf("insecure_ignore_host_key", "conflicts with host_keys and known_hosts; remove it"))
	}
	return errs
}

// hostPort returns the address, adding the default port if necessary.
func (c connection) hostPort() (string, error) { return proxy.HostPort(c.Address, defaultPort) }
