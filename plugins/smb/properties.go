package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/proxy"
)

const defaultPort = "445"

// connection is what receive locations and send ports have in common.
type connection struct {
	Address     string       `json:"address" reach:"445" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"Server, as host or host:port. Without a port 445 is used."`
	Share       string       `json:"share" destination:"true" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"Name of the share, as orders in \\\\server\\orders."`
	User        string       `json:"user" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"Name to log in with."`
	Domain      string       `json:"domain,omitempty" jsonschema_description:"Windows domain of the user. Empty: an account of the server itself."`
	Password    sdk.Secret   `json:"password,omitempty" jsonschema_description:"Password of the user."`
	Connections int          `json:"connections" jsonschema:"minimum=1,maximum=16,default=2" jsonschema_description:"Most connections to the server at the same time. Up to 8 files are read or written on one."`
	Timeout     sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"How long a connect, a login, an answer or a transfer may go without any progress."`
	proxy.Proxy
}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	connection
	files.Selection
	files.Taking
	Directory string `json:"directory" jsonschema:"default=." jsonschema_description:"Directory to read, in the share, with slashes."`
}

// Reads declares which files a location reads.
func (receiveProperties) Reads() sdk.Reads { return files.Reads() }

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	connection
	files.Placement
	Directory          sdk.Template `json:"directory" destination:"path" jsonschema:"default=." jsonschema_description:"Directory to write to, in the share, with slashes. May use {{now:2006/01}}, {{smb.name}} and other context properties, whose values fill one element and cannot lead elsewhere."`
	Name               sdk.Template `json:"name" destination:"true" jsonschema:"default={{fairlead.id}}" jsonschema_description:"Name of the file. May use {{fairlead.id}}, {{smb.name}}, {{now:20060102T150405Z}} and other context properties; now is the time at which the message was taken in. A name with {{fairlead.id}} lets the port tell best whether a message has arrived."`
	TemporaryDirectory string       `json:"temporary_directory,omitempty" jsonschema_description:"Directory for files that are being written, in the share. Default: directory."`
}

var (
	_ sdk.Properties = receiveProperties{}
	_ sdk.Properties = sendProperties{}
)

// Validate finds what the schema cannot say.
func (p receiveProperties) Validate() error {
	errs := slices.Concat(p.connection.problems(), p.Selection.Problems(), p.Taking.Problems(p.Directory))
	errs = append(errs, checkPath("directory", p.Directory), checkPath("move_to", p.MoveTo.String()))
	return errors.Join(errs...)
}

// Validate finds what the schema cannot say.
func (p sendProperties) Validate() error {
	errs := append(p.connection.problems(), p.Placement.Problems()...)
	errs = append(errs, files.DirectoryProblem("directory", p.Directory),
		checkPath("directory", p.Directory.String()), checkPath("temporary_directory", p.TemporaryDirectory))
	if strings.ContainsAny(p.Name.String(), "/\\\x00") {
		errs = append(errs, files.Problem("name", "%q contains a slash, a backslash or a NUL; name the directory under directory", p.Name))
	}
	if p.Mode != "" {
		errs = append(errs, files.Problem("mode", "has no meaning on a Windows share, whose files take their permissions from the directory; take it away"))
	}
	if p.TemporaryDirectory != "" {
		errs = append(errs, p.WithAppend("temporary_directory"))
	}
	return errors.Join(errs...)
}

// checkPath refuses what people copy from Windows.
func checkPath(property, path string) error {
	switch {
	case strings.ContainsRune(path, 0):
		return files.Problem(property, "contains a NUL")
	case strings.Contains(path, `\`):
		return files.Problem(property, "%q has backslashes; write it with slashes, without server and share", path)
	}
	return nil
}

func (c connection) problems() []error {
	errs := c.Proxy.Problems()
	if _, err := c.hostPort(); err != nil {
		errs = append(errs, files.Problem("address", "%v; want host or host:port", err))
	}
	if strings.ContainsAny(c.Share, "/\\\x00") {
		errs = append(errs, files.Problem("share", "%q is more than the name of a share; want the server in address, the path in directory", c.Share))
	}
	if strings.ContainsAny(c.User, `\`) {
		errs = append(errs, files.Problem("user", "%q has a backslash; want the part before it in domain", c.User))
	}
	if c.Timeout.D() <= 0 {
		errs = append(errs, files.Problem("timeout", "must be more than 0s"))
	}
	return errs
}

// hostPort fills in the port.
func (c connection) hostPort() (string, error) { return proxy.HostPort(c.Address, defaultPort) }
