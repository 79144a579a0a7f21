package objects

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Connection holds the connection properties that both adapters have.
type Connection struct {
	PlatformIdentity bool         `json:"platform_identity" jsonschema:"default=false" jsonschema_description:"Log in with the node's own identity, such as an instance role, a managed identity or a Kubernetes workload identity. A restricted application needs the grant feature:platform-identity."`
	Timeout          sdk.Duration `json:"timeout" jsonschema:"default=1m" jsonschema_description:"Maximum time to connect, and to wait for the start of each response."`
	TLS              string       `json:"tls,omitempty" jsonschema:"enum=auto,enum=none" jsonschema_description:"With none, a password or token may be sent to an http:// URL on another machine. An https:// URL always uses TLS. Default: auto."`
	netconf.Client
}

// Problems returns the validation errors. address is the value of the url property.
func (c Connection) Problems(address string) []error {
	errs := append(c.Client.Problems(), URLProblem("url", address))
	if names := c.TLSProperties(); len(names) > 0 && strings.HasPrefix(address, "http:") {
		errs = append(errs, sdk.PropertyErrorf(names[0], "has no effect with an http URL; use https, or remove it"))
	}
	if c.Timeout.D() <= 0 {
		errs = append(errs, sdk.PropertyErrorf("timeout", "must be greater than 0s"))
	}
	return errs
}

// URLProblem validates the URL of a service. It never quotes the URL, which may hold a pasted token.
func URLProblem(property, address string) error {
	switch u, err := url.Parse(address); {
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https":
		return sdk.PropertyErrorf(property, "must start with https:// or http:// and name a host")
	case u.User != nil || strings.ContainsAny(address, "?#"):
		return sdk.PropertyErrorf(property, "must not contain a login, a query or a fragment; put credentials in their own properties")
	}
	return nil
}

// Location holds the properties of a receive location.
type Location struct {
	Directory string `json:"directory" jsonschema:"default=." jsonschema_description:"Prefix to read, up to a slash, such as in/orders. The default is the top level. Use pattern to select by the rest of the name."`
	files.Selection
	files.PickupOptions
}

// JSONSchemaExtend removes claim, which needs an atomic rename.
func (Location) JSONSchemaExtend(s *jsonschema.Schema) { s.Properties.Delete("claim") }

// Reads declares which objects a location reads.
func (Location) Reads() sdk.Reads {
	r := files.Reads()
	r.Shared, r.Competing = nil, ""
	return r
}

// Problems returns the validation errors.
func (l Location) Problems() []error {
	errs := append(l.ProblemsWith(l.PickupOptions), prefixProblem(l.Directory))
	return append(errs, l.PickupOptions.Problems("/"+keyOf(l.Directory))...)
}

// Port holds the properties of a send port.
type Port struct {
	Directory   sdk.Template            `json:"directory" destination:"path" jsonschema:"default=." jsonschema_description:"Prefix to write to, such as out/{{now:2006/01}}. The default is the top level. May contain context properties; a property's value cannot add path elements."`
	Name        sdk.Template            `json:"name" destination:"true" jsonschema:"default={{fairlead.id}}" jsonschema_description:"Object name within directory. May contain {{filename}} (the original file name), {{fairlead.id}}, {{now:20060102T150405Z}} (when the message was received) and context properties. Including {{fairlead.id}} makes the name unique, which is faster and leaves fewer messages in doubt."`
	IfExists    string                  `json:"if_exists" jsonschema:"enum=replace,enum=fail,enum=rename,default=replace" jsonschema_extras:"x-fairlead-replaces=replace" jsonschema_description:"What to do if the object already exists. replace overwrites it. fail retries the message later. rename keeps it and adds a suffix derived from the delivery ID before the new object's extension."`
	LatestOnly  bool                    `json:"latest_only" jsonschema:"default=false" jsonschema_extras:"x-fairlead-latest-only=name if_exists=replace" jsonschema_description:"Confirm that only the latest message is wanted, so each message may overwrite the previous one. Required with if_exists: replace if name is the same for all messages."`
	WriteOnly   bool                    `json:"write_only" jsonschema:"default=false" jsonschema_description:"Set if the credentials can write objects but cannot see them. Each message is then one plain upload of at most 5000 MiB. Arrival cannot be checked after a failure, so the port's in_doubt setting decides. Requires if_exists: replace."`
	ContentType sdk.Template            `json:"content_type,omitzero" jsonschema_description:"Content type of each object. May contain placeholders. Defaults to the message's content type, or else application/octet-stream."`
	Metadata    map[string]sdk.Template `json:"metadata,omitempty" jsonschema_description:"User metadata of each object, by lowercase name. Values may contain placeholders. A value that is not printable ASCII is encoded as in RFC 2047."`
	files.AttachmentNaming
}

// Writes declares where a port writes its objects.
func (Port) Writes() sdk.Writes { return files.Writes() }

// Problems returns the validation errors. metadataName matches the names that the service allows.
func (p Port) Problems(metadataName *regexp.Regexp) []error {
	errs := []error{files.DirectoryProblem("directory", p.Directory), prefixProblem(p.Directory.String())}
	if strings.ContainsAny(p.Name.String(), "/\\\x00") {
		errs = append(errs, sdk.PropertyErrorf("name", "%q contains a slash, a backslash or a NUL; put the prefix in the directory property", p.Name))
	}
	if p.WriteOnly && p.IfExists != files.ExistsReplace {
		errs = append(errs, sdk.PropertyErrorf("write_only", "conflicts with if_exists: %s, which needs to see existing objects; remove one of them", p.IfExists))
	}
	for _, name := range slices.Sorted(maps.Keys(p.Metadata)) {
		if !metadataName.MatchString(name) || name == deliveryKey || name == CopyKey {
			errs = append(errs, sdk.PropertyErrorf("metadata", "the name %q must match %s, and cannot be %s or %s", name, metadataName, deliveryKey, CopyKey))
		}
	}
	return errs
}

func prefixProblem(directory string) error {
	if strings.Contains(directory, "//") || strings.Contains(directory, `\`) || slices.Contains(strings.Split(directory, "/"), "..") {
		return sdk.PropertyErrorf("directory", "%q contains //, .. or a backslash; use a plain prefix such as in/orders", directory)
	}
	return nil
}
