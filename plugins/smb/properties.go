package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
	"github.com/fairlead-io/fairlead/sdk/proxy"
)

const defaultPort = "445"

// connection holds the properties common to receive locations and send ports.
type connection struct {
	Address     string       `json:"address" reach:"445" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"Server address, as host or host:port. The default port is 445. For a domain-based DFS namespace, this is the DNS name of the domain."`
	Share       string       `json:"share" destination:"true" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"Name of the share or DFS namespace, such as orders for \\\\server\\orders."`
	User        string       `json:"user" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"User name to log in with, without the domain."`
	Domain      string       `json:"domain,omitempty" jsonschema_description:"Windows domain of the user. Omit it for a local account on the server."`
	Password    sdk.Secret   `json:"password,omitempty" jsonschema_description:"Password to log in with, using NTLMv2."`
	Keytab      sdk.Secret   `json:"keytab,omitempty" jsonschema_description:"Keytab of the user, in base64, to log in with Kerberos instead of a password. This is the content, not a path; use a reference such as ${file:/etc/fairlead/files01.keytab.b64}. The realm is taken from the keytab."`
	KDCs        []string     `json:"kdcs,omitempty" jsonschema_description:"Kerberos servers (domain controllers), as host or host:port. Requires keytab. By default, they are looked up in DNS."`
	Connections int          `json:"connections" jsonschema:"minimum=1,maximum=16,default=2" jsonschema_description:"Maximum number of concurrent connections to the server. Each carries up to 8 operations at a time."`
	Timeout     sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"Maximum time that connecting, logging in, a request or a transfer may go without progress."`
	netconf.Proxy
}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	connection
	files.Selection
	files.PickupOptions
	Directory string `json:"directory" jsonschema:"default=." jsonschema_description:"Directory to read, relative to the root of the share and written with forward slashes."`
}

// Reads declares which files a location reads.
func (receiveProperties) Reads() sdk.Reads { return files.Reads() }

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	connection
	files.Placement
	Directory          sdk.Template `json:"directory" destination:"path" jsonschema:"default=." jsonschema_description:"Directory to write to, relative to the root of the share and written with forward slashes. May contain {{now:2006/01}} and context properties; a property's value cannot add path elements or escape the directory."`
	Name               sdk.Template `json:"name" destination:"true" jsonschema:"default={{fairlead.id}}" jsonschema_description:"File name. May contain {{filename}} (the original file name), {{fairlead.id}}, {{now:20060102T150405Z}} (when the message was received) and context properties. Including {{fairlead.id}} makes the name unique, which is the most reliable way for the port to tell whether a message has arrived."`
	TemporaryDirectory string       `json:"temporary_directory,omitempty" jsonschema_description:"Directory for uploads in progress, relative to the root of the share and written with forward slashes. Defaults to directory."`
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
	errs = append(errs, checkPath("directory", p.Directory), checkPath("move_to", p.MoveTo.String()), checkTemplate("move_to", p.MoveTo))
	return errors.Join(errs...)
}

// Validate checks the constraints that the schema cannot express.
func (p sendProperties) Validate() error {
	errs := append(p.connection.problems(), p.Placement.Problems()...)
	errs = append(errs, files.DirectoryProblem("directory", p.Directory),
		checkPath("directory", p.Directory.String()), checkPath("temporary_directory", p.TemporaryDirectory))
	if strings.ContainsAny(p.Name.String(), "/\\\x00") {
		errs = append(errs, sdk.PropertyErrorf("name", "%q contains a slash, a backslash or a NUL; put the path in the directory property", p.Name))
	}
	errs = append(errs, checkTemplate("name", p.Name), checkTemplate("directory", p.Directory), checkSample("temporary_directory", p.TemporaryDirectory))
	if p.Mode != "" {
		errs = append(errs, sdk.PropertyErrorf("mode", "is not supported on a Windows share, where files inherit permissions from the directory; remove it"))
	}
	if p.TemporaryDirectory != "" {
		errs = append(errs, p.WithAppend("temporary_directory"))
	}
	return errors.Join(errs...)
}

// checkPath rejects NULs and Windows-style paths.
func checkPath(property, path string) error {
	switch {
	case strings.ContainsRune(path, 0):
		return sdk.PropertyErrorf(property, "contains a NUL")
	case strings.Contains(path, `\`):
		return sdk.PropertyErrorf(property, "%q contains backslashes; use forward slashes, and omit the server and share", path)
	}
	return nil
}

func (c connection) problems() []error {
	errs := c.Proxy.Problems()
	if _, err := c.hostPort(); err != nil {
		errs = append(errs, sdk.PropertyErrorf("address", "%v; use host or host:port", err))
	}
	if strings.ContainsAny(c.Share, "/\\\x00") {
		errs = append(errs, sdk.PropertyErrorf("share", "%q is not a plain share name; put the server in address and the path in directory", c.Share))
	}
	if strings.ContainsAny(c.User, `\`) {
		errs = append(errs, sdk.PropertyErrorf("user", "%q contains a backslash; put the part before it in domain", c.User))
	}
	errs = append(errs, c.kerberosProblem())
	if c.Timeout.D() <= 0 {
		errs = append(errs, sdk.PropertyErrorf("timeout", "must be greater than 0s"))
	}
	return errs
}

func (c connection) kerberosProblem() error {
	switch {
	case c.Keytab.Reveal() == "" && len(c.KDCs) > 0:
		return sdk.PropertyErrorf("kdcs", "has no effect without keytab")
	case c.Keytab.Reveal() == "":
		return nil
	case c.Password.Reveal() != "":
		return sdk.PropertyErrorf("password", "conflicts with keytab; remove one of them")
	}
	_, err := newKerberos(c)
	return err
}

// hostPort returns the address, adding the default port if necessary.
func (c connection) hostPort() (string, error) { return proxy.HostPort(c.Address, defaultPort) }
