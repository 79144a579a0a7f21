package handler

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

// Source returns the identity of the source that a receive location with the given
// properties reads, such as ftp://orders@ftp.example:21. Two locations with the same
// identity can see the same items under the same keys. Passwords, certificates, proxies and
// patterns are not part of the identity.
//
// The adapter's schema marks the properties that form the identity. If the schema marks
// none, the identity consists of the network addresses and the property user.
func (b Binary) Source(properties map[string]any) string {
	schema := b.receiveProperties()
	value := schema.valuesOf(properties)
	of := func(p property) bool { return p.source }
	if !slices.ContainsFunc(schema, of) {
		of = func(p property) bool { return p.name == "user" || p.address && !p.replacesOthers }
	}
	var servers, accounts []string
	for _, p := range schema {
		v := value(p.name)
		if !of(p) || v == nil || v == "" {
			continue
		}
		if !p.address {
			accounts = append(accounts, fmt.Sprint(v))
			continue
		}
		port := p.portBy(value)
		for server := range strings.SplitSeq(fmt.Sprint(v), ",") {
			servers = append(servers, serverOf(strings.TrimSpace(server), port))
		}
	}
	slices.Sort(servers)
	at := ""
	if len(servers) > 0 && len(accounts) > 0 {
		at = "@"
	}
	return b.Name + "://" + strings.Join(accounts, ",") + at + strings.Join(slices.Compact(servers), ",")
}

// Folder returns the part of its source that a receive location with the given properties
// reads: the value of the first of the properties directory, mailbox and consumer that the
// adapter has, or else the path in a url that identifies the source, or "". Locations with
// different folders have no item in common.
func (b Binary) Folder(properties map[string]any) string {
	value := b.receiveProperties().valuesOf(properties)
	for _, name := range []string{"directory", "mailbox", "consumer"} {
		if v, ok := value(name).(string); ok {
			if slices.Contains(b.LocalPaths(true), name) {
				return localpath.Fold(v)
			}
			return v
		}
	}
	if slices.ContainsFunc(b.receiveProperties(), func(p property) bool { return p.name == "url" && p.source && p.address }) {
		_, rest, _ := strings.Cut(fmt.Sprint(value("url")), "://")
		rest, _, _ = strings.Cut(rest, "?")
		_, path, _ := strings.Cut(rest, "/")
		return strings.TrimSuffix(path, "/")
	}
	return ""
}

// receiveProperties returns the schema properties of receive locations. It returns nil if the
// adapter cannot receive or is not installed on this node.
func (b Binary) receiveProperties() schemaProperties {
	if b.Receive == nil {
		return nil
	}
	return b.Receive.properties()
}

// serverOf returns a server's address in canonical form, without credentials. Unresolved
// references stay unchanged.
func serverOf(address, port string) string {
	if a := hostPort(address, port); a != "" {
		return strings.ToLower(a)
	}
	if _, rest, ok := strings.Cut(address, "://"); ok {
		address = rest
	}
	return address[strings.LastIndex(address, "@")+1:]
}
