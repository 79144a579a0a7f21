package handler

import (
	"fmt"
	"maps"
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
	if slices.ContainsFunc(b.receiveProperties(), property.marksSource) {
		return b.sourceBy(property.marksSource, properties)
	}
	return b.sourceBy(property.namesAccount, properties)
}

// UnmarkedSource returns the identity that an endpoint had before its adapter marked any property.
func (b Binary) UnmarkedSource(properties map[string]any) string {
	return b.sourceBy(property.namesAccount, properties)
}

func (p property) marksSource() bool { return p.source }

func (p property) namesAccount() bool {
	isServer := p.address && !p.replacesOthers
	return isServer || p.name == "user"
}

// sourceBy returns the identity that consists of the selected properties.
func (b Binary) sourceBy(of func(property) bool, properties map[string]any) string {
	schema := b.receiveProperties()
	value := schema.valuesOf(properties)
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

// UnclearChanges returns the properties that differ between two endpoints of a receive location, and
// of which the schema does not say whether they select another source. For an adapter that does not
// mark its source, that is any property except secrets, durations and proxies.
func (b Binary) UnclearChanges(was, is map[string]any) (names []string) {
	if b.Receive == nil || b.knowsSource() {
		return nil
	}
	before := b.receiveProperties().place(was, false)
	after := b.receiveProperties().place(is, false)
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		// The same number has different types in a schema and in a deployment.
		if fmt.Sprint(before[name]) != fmt.Sprint(after[name]) {
			names = append(names, name)
		}
	}
	return names
}

// knowsSource reports whether equal keys mean the same item at all endpoints with the same identity.
// That needs no marks for a listener, for package sdk/files, whose keys include a file's size and
// time, or for mail, whose keys are unique within an account. Released file and mail adapters have no
// marks, so they are recognized by their properties.
func (b Binary) knowsSource() bool {
	schema := b.receiveProperties()
	if b.Listens() || slices.ContainsFunc(schema, property.marksSource) {
		return true
	}
	readsFiles := schema.has("pattern", "stable_for", "after_delivery", "max_depth")
	readsMail := schema.has("address", "user", "password", "content", "after_delivery")
	return readsFiles || readsMail
}

// MissingSourceProperties returns the required properties of the source's identity that an endpoint
// lacks, because it was written for another version of the adapter.
func (b Binary) MissingSourceProperties(properties map[string]any) (names []string) {
	for _, p := range b.receiveProperties() {
		unset := p.source && properties[p.name] == nil
		if unset && p.required {
			names = append(names, p.name)
		}
	}
	return names
}

func (s schemaProperties) has(names ...string) bool {
	for _, name := range names {
		if !slices.ContainsFunc(s, func(p property) bool { return p.name == name }) {
			return false
		}
	}
	return true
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
