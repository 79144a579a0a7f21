package config

import (
	"fmt"
	"maps"

	"go.yaml.in/yaml/v3"
)

// hidden replaces a value that may be secret.
const hidden = "***"

// Redacted returns a deployment file without comments or possible secrets. It hides values that
// an adapter's schema marks as secret, credentials in URLs, and all strings in endpoints of
// unknown adapters. References are kept, because they contain no values.
func Redacted(name string, data []byte, adapters map[string]AdapterFacts) ([]byte, error) {
	d := &document{file: name, minimal: "a deployment"}
	d.parse(data)
	if d.failed() {
		return nil, d.findings.listed()
	}
	plain, _ := d.root.plain().(map[string]any)
	c := comparison{adapters: adapters, schemas: map[string]*schema{}}
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, entry := range object(plain, section) {
			if entry, ok := entry.(map[string]any); ok && entry["endpoint"] != nil {
				adapter, _ := entry["adapter"].(string)
				entry["endpoint"] = c.redactEndpoint(section, adapter, entry["endpoint"])
			}
		}
	}
	out, err := yaml.Marshal(redact(plain, map[string]any{"properties": map[string]any{}}))
	if err != nil {
		return nil, fmt.Errorf("redact %s: %w", name, err)
	}
	return out, nil
}

// WithoutSecrets returns a copy of the deployment whose endpoints are redacted as by [Redacted].
func (d *Deployment) WithoutSecrets(adapters map[string]AdapterFacts) *Deployment {
	c := comparison{adapters: adapters, schemas: map[string]*schema{}}
	out := *d
	out.ReceiveLocations, out.SendPorts = maps.Clone(d.ReceiveLocations), maps.Clone(d.SendPorts)
	for name, l := range out.ReceiveLocations {
		l.Endpoint, _ = c.redactEndpoint("receive_locations", l.Adapter, l.Endpoint).(map[string]any)
		l.Source = login.ReplaceAllString(l.Source, "://"+hidden+"@")
		out.ReceiveLocations[name] = l
	}
	for name, p := range out.SendPorts {
		p.Endpoint, _ = c.redactEndpoint("send_ports", p.Adapter, p.Endpoint).(map[string]any)
		out.SendPorts[name] = p
	}
	return &out
}

func (c *comparison) redactEndpoint(section, adapter string, endpoint any) any {
	var about map[string]any
	if s := c.schemaOf(section, adapter); s != nil {
		about = s.raw
	}
	return redact(endpoint, about)
}

// redact hides possible secrets in v. about is v's schema, or nil if it is unknown.
func redact(v any, about map[string]any) any {
	switch v := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for key, item := range v {
			sub := about
			if about != nil && about["type"] == "object" {
				sub = subschema(about, key)
			}
			out[key] = redact(item, sub)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			sub := about
			if items := object(about, "items"); items != nil {
				sub = items
			}
			out[i] = redact(item, sub)
		}
		return out
	case string:
		refs, bad := references(v)
		whole := bad == nil && len(refs) == 1 && refs[0].start == 0 && refs[0].end == len(v)
		if !whole && (about == nil || about["writeOnly"] == true) {
			return hidden
		}
		return login.ReplaceAllString(v, "://"+hidden+"@")
	default:
		if about != nil && about["writeOnly"] == true {
			return hidden
		}
		return v
	}
}
