package main

import (
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // the machine need not have a database of time zones

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
	"github.com/fairlead-io/fairlead/sdk/proxy"
)

// Values of the tls property.
const (
	tlsNone     = "none"
	tlsExplicit = "explicit"
	tlsImplicit = "implicit"
)

// connection holds the properties common to receive locations and send ports.
type connection struct {
	Address         string       `json:"address" reach:"21,tls=implicit:990" jsonschema:"required,minLength=1" jsonschema_description:"Server address, as host or host:port. The default port is 21, or 990 with tls: implicit."`
	User            string       `json:"user" destination:"true" jsonschema:"default=anonymous" jsonschema_description:"User name to log in with."`
	Password        sdk.Secret   `json:"password,omitempty" jsonschema_description:"Password to log in with."`
	Account         sdk.Secret   `json:"account,omitempty" jsonschema_description:"Account to send with ACCT (RFC 959) if the server asks for one during login, as some mainframes do."`
	TLS             string       `json:"tls" jsonschema:"enum=none,enum=required,enum=explicit,enum=implicit,enum=auto,default=auto" jsonschema_description:"Encryption of the control and data connections (RFC 4217): none, required or explicit (AUTH TLS on the normal port), or implicit (TLS from the first byte). With auto, it is required if a password would leave this machine, or if a TLS property is set."`
	TLS13           bool         `json:"tls13" jsonschema:"default=false" jsonschema_description:"Allow TLS 1.3. It is off by default because servers that require TLS session resumption on data connections implement it inconsistently under 1.3."`
	Connections     int          `json:"connections" jsonschema:"minimum=1,maximum=64,default=2" jsonschema_description:"Maximum number of concurrent connections to the server."`
	ConnectionLimit int          `json:"connection_limit" jsonschema:"minimum=0,default=0" jsonschema_description:"Maximum number of concurrent connections to this server as this user, across all endpoints of the host. Set the same value on each of them. At the limit, an endpoint waits, and other endpoints' idle connections are closed to make room. 0 means no limit."`
	Timeout         sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"Maximum time that connecting, a command or a transfer may go without progress."`
	DisableEPSV     bool         `json:"disable_epsv" jsonschema:"default=false" jsonschema_description:"Use PASV without trying EPSV first."`
	NoPipelining    bool         `json:"disable_pipelining" jsonschema:"default=false" jsonschema_description:"Wait for each reply before sending the next command. Servers that cannot handle pipelining are detected automatically, at the cost of one timeout."`
	Listing         string       `json:"listing" jsonschema:"enum=auto,enum=mlsd,enum=list,enum=nlst,default=auto" jsonschema_description:"How to list directories: mlsd (MLSD and MLST, even if the server does not advertise them), list (LIST, SIZE and MDTM), nlst (NLST, then SIZE and MDTM for each name), or auto (the first of these that works)."`
	ServerTimeZone  string       `json:"server_time_zone" jsonschema:"default=UTC" jsonschema_description:"Time zone of the times in LIST output, such as Europe/Paris. MLSD, MLST and MDTM always use UTC."`
	Encoding        string       `json:"encoding,omitempty" jsonschema_description:"Character set of file names on a server that does not use UTF-8, such as windows-1252 (which covers ISO-8859-1) or Shift_JIS. By default, names are not converted, and invalid UTF-8 bytes are shown as %XX."`
	activeMode
	Transfer string `json:"transfer" jsonschema:"enum=binary,enum=ascii,default=binary" jsonschema_description:"Transfer type: binary (content is unchanged) or ascii (TYPE A, in which the server converts line endings and character sets). With ascii, sizes cannot be verified, so a truncated transfer may go undetected."`
	extraCommands
	Trace bool `json:"trace" jsonschema:"default=false" jsonschema_description:"Log every command and reply, and a summary of each data connection. Passwords are redacted, but file names are not."`
	netconf.Client
}

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	connection
	files.Selection
	files.PickupOptions
	Directory string `json:"directory" jsonschema:"default=." jsonschema_description:"Directory to read. A relative path is resolved against the login directory."`
}

// Reads declares which files a location reads.
func (receiveProperties) Reads() sdk.Reads { return files.Reads() }

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	connection
	Directory          sdk.Template `json:"directory" destination:"path" jsonschema:"default=." jsonschema_description:"Directory to write to. A relative path is resolved against the login directory. May contain {{now:2006/01}} and context properties; a property's value cannot add path elements or escape the directory."`
	Name               sdk.Template `json:"name" destination:"true" jsonschema:"default={{fairlead.id}}" jsonschema_description:"File name. May contain {{filename}} (the original file name), {{fairlead.id}}, {{now:20060102T150405Z}} (when the message was received) and context properties. Including {{fairlead.id}} makes the name unique, which is the most reliable way for the port to tell whether a message has arrived."`
	TemporaryDirectory string       `json:"temporary_directory,omitempty" jsonschema_description:"Directory for uploads in progress, on the same file system as directory. A relative path is resolved against the login directory. Defaults to directory."`
	files.Placement
	files.UploadMode
	Verify string `json:"verify" jsonschema:"enum=size,enum=hash,enum=auto,default=size" jsonschema_description:"How to verify an upload before its final rename: size, hash (size plus a checksum computed by the server with HASH, XSHA256, XSHA512, XSHA1, XMD5 or XCRC), or auto (hash if the server supports it, otherwise size)."`
	Resume bool   `json:"resume" jsonschema:"default=false" jsonschema_description:"Resume an interrupted upload (REST and STOR) if more than 1 MiB has been written. The result is verified by checksum if the server supports one. Otherwise the existing data is trusted, so do not use this with servers that can lose written data in a crash."`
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
	errs = append(errs, files.DirectoryProblem("directory", p.Directory))
	if p.TemporaryDirectory != "" {
		errs = append(errs, checkDirectory("temporary_directory", p.TemporaryDirectory))
	}
	errs = append(errs, p.asciiProblems()...)
	if strings.ContainsAny(p.Name.String(), "\r\n\x00") {
		errs = append(errs, sdk.PropertyErrorf("name", "contains a line break or a NUL"))
	}
	needsTemporary := map[string]bool{"temporary_directory": p.TemporaryDirectory != "", "resume": p.Resume, "verify": p.Verify == files.VerifyHash}
	errs = append(errs, p.Conflicts(p.Placement, needsTemporary)...)
	for property, set := range needsTemporary {
		if set {
			errs = append(errs, p.WithAppend(property))
		}
	}
	return errors.Join(errs...)
}

func (c connection) problems() []error {
	errs := c.Client.Problems()
	if _, _, err := c.hostPort(); err != nil {
		errs = append(errs, sdk.PropertyErrorf("address", "%v; use host or host:port", err))
	}
	if strings.ContainsAny(c.User, "\r\n\x00") {
		errs = append(errs, sdk.PropertyErrorf("user", "contains a line break or a NUL"))
	}
	if strings.ContainsAny(c.Password.Reveal(), "\r\n\x00") {
		errs = append(errs, sdk.PropertyErrorf("password", "contains a line break or a NUL; if it comes from a file, check for a trailing newline"))
	}
	if strings.ContainsAny(c.Account.Reveal(), "\r\n\x00") {
		errs = append(errs, sdk.PropertyErrorf("account", "contains a line break or a NUL; if it comes from a file, check for a trailing newline"))
	}
	if c.Timeout.D() <= 0 {
		errs = append(errs, sdk.PropertyErrorf("timeout", "must be greater than 0s"))
	}
	if c.Connections < 1 {
		errs = append(errs, sdk.PropertyErrorf("connections", "is %d; must be 1 or greater", c.Connections))
	}
	if c.ConnectionLimit < 0 {
		errs = append(errs, sdk.PropertyErrorf("connection_limit", "is %d; must be 0 (no limit) or greater", c.ConnectionLimit))
	}
	if _, err := c.zone(); err != nil {
		errs = append(errs, err)
	}
	if _, err := c.names(); err != nil {
		errs = append(errs, err)
	}
	errs = append(errs, c.activeMode.problems(c.Connections)...)
	if c.Mode == modeActive && c.DisableEPSV {
		errs = append(errs, sdk.PropertyErrorf("disable_epsv", "has no effect with data_mode: active"))
	}
	if c.Mode == modeActive && c.Proxy.Used() {
		errs = append(errs, sdk.PropertyErrorf("data_mode", "is active, which does not work through a proxy because the server must connect to this node; use passive"))
	}
	errs = append(errs, c.extraCommands.problems()...)
	if c.TLS == tlsNone {
		errs = append(errs, c.ProblemsWithoutTLS()...)
		if c.TLS13 {
			errs = append(errs, sdk.PropertyErrorf("tls13", "has no effect with tls: none; set tls: required, or remove it"))
		}
	}
	return errs
}

// tlsConfig returns the configuration of a new session, or nil without TLS.
func (c connection) tlsConfig(d *netconf.Dialer) (*tls.Config, error) {
	host, _, err := c.hostPort()
	if err != nil || c.TLS == tlsNone {
		return nil, err
	}
	cfg, err := d.TLSConfig(host)
	if err == nil && !c.TLS13 {
		cfg.MaxVersion = tls.VersionTLS12
	}
	return cfg, err
}

// zone returns the time zone of LIST output.
func (c connection) zone() (*time.Location, error) {
	zone, err := time.LoadLocation(c.ServerTimeZone)
	if err != nil || c.ServerTimeZone == "Local" { // Local differs between nodes
		return nil, sdk.PropertyErrorf("server_time_zone", "%q is not a valid time zone; use a name such as Europe/Paris or UTC", c.ServerTimeZone)
	}
	return zone, nil
}

func checkDirectory(property, dir string) error {
	if strings.ContainsAny(dir, "\r\n\x00") {
		return sdk.PropertyErrorf(property, "contains a line break or a NUL")
	}
	return nil
}

// hostPort splits the address and fills in the port.
func (c connection) hostPort() (host, port string, err error) {
	port = "21"
	if c.TLS == tlsImplicit {
		port = "990"
	}
	address, err := proxy.HostPort(c.Address, port)
	if err != nil {
		return "", "", err
	}
	return net.SplitHostPort(address)
}

// JSONSchemaExtend declares the default of max_in_flight.
func (sendProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{If: inflight.Unless("direct_upload", true), Messages: 128}.Declare(s)
}
