package handler

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Destination returns the properties that identify the destination of a send port, in canonical
// form and with defaults. Two ports of an adapter with equal results deliver to the same place.
//
// These are the network addresses and the properties that the adapter's schema marks. If it
// marks none, every property counts except secrets, durations and proxies. This errs on the safe
// side: mistaking an old destination for a new one only suspends items, while the opposite
// mistake loses them.
func (b Binary) Destination(properties map[string]any) map[string]any {
	if b.Send == nil {
		return maps.Clone(properties)
	}
	schema := b.Send.properties()
	return schema.place(properties, slices.ContainsFunc(schema, property.marksDestination))
}

// Credentials returns the properties that may select the account at a send port's destination. A
// key can be in any text, such as a header, so it omits only choices, numbers, booleans and durations.
func (b Binary) Credentials(properties map[string]any) map[string]any {
	all := map[string]any{}
	maps.Copy(all, properties)
	for _, p := range cmp.Or(b.Send, &Side{}).properties() {
		v := properties[p.name]
		text, isText := v.(string)
		kind := reflect.ValueOf(v).Kind()
		isFreeForm := kind == reflect.Map || kind == reflect.Slice || isText && p.choices == nil && !p.isDuration(text)
		switch login := strings.LastIndex(text, "@"); {
		case p.address && login >= 0:
			all[p.name] = text[:login]
		case p.secret:
		case p.address, p.marksDestination(), !isFreeForm, reflect.DeepEqual(v, p.defaultValue):
			delete(all, p.name)
		}
	}
	return all
}

// place returns, in canonical form, the properties that may determine which place an endpoint uses.
// declared means that the schema marks them.
func (s schemaProperties) place(properties map[string]any, declared bool) map[string]any {
	value := s.valuesOf(properties)
	identity := map[string]any{}
	if !declared {
		maps.Copy(identity, properties) // a schema may allow properties that it does not list
	}
	for _, p := range s {
		delete(identity, p.name)
		v := value(p.name)
		text, isText := v.(string)
		switch {
		case v == nil, isText && text == "", p.replacesOthers:
		case p.address:
			var servers []string
			for server := range strings.SplitSeq(fmt.Sprint(v), ",") {
				servers = append(servers, placeOf(strings.TrimSpace(server), p.portBy(value)))
			}
			slices.Sort(servers)
			identity[p.name] = strings.Join(slices.Compact(servers), ",")
		case isText && p.destination == protocol.DestinationPath:
			if p.localPath {
				text = localpath.Fold(text)
			}
			identity[p.name] = path.Clean(text)
		case p.marksDestination(), !declared && !p.secret && !p.isDuration(text):
			identity[p.name] = v
		default:
			members, _ := v.(map[string]any)
			for _, member := range p.destinationMembers {
				identity[p.name+"."+member] = members[member]
			}
		}
	}
	return identity
}

// placeOf returns serverOf plus the URL's path and query, which select a location on the server.
func placeOf(address, port string) string {
	server := serverOf(address, port)
	if u, err := url.Parse(address); err == nil && u.Host != "" && hostPort(address, port) != "" {
		server += strings.TrimSuffix(u.RequestURI(), "/")
	}
	return server
}

func (p property) marksDestination() bool {
	return p.destination == true || p.destination == protocol.DestinationPath
}

// isDuration reports whether the property is a duration. Both SDKs give durations a pattern that
// lists the units.
func (p property) isDuration(value string) bool {
	_, err := time.ParseDuration(value)
	return err == nil && strings.Contains(p.pattern, "ms|s|m|h")
}
