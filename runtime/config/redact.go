package config

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// hidden replaces a value that may be secret.
const hidden = credential.Mask

// Redacted returns a deployment file without comments or possible secrets. It hides values that
// an adapter's schema marks as secret, header values, credentials in URLs, arguments of commands,
// and all strings of unknown adapters and steps. References are kept, because they contain no values.
func Redacted(name string, data []byte, adapters map[string]AdapterFacts) ([]byte, error) {
	d := &document{file: name, minimal: "a deployment"}
	d.parse(data)
	if d.failed() {
		return nil, d.findings.listed()
	}
	d.expandVariables() // only its use shows whether a value is secret
	if d.expandTables(); d.root == nil {
		return nil, d.findings.listed()
	}
	plain, _ := d.root.plain().(map[string]any)
	c := comparison{adapters: adapters, schemas: map[string]*schema{}}
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, entry := range object(plain, section) {
			entry, _ := entry.(map[string]any)
			for _, step := range slices.Concat(plainSteps(entry["steps"]), plainSteps(entry["response_steps"]), plainSteps(object(entry, "batch")["steps"])) {
				if step["with"] != nil {
					step["with"] = c.redactSettings(stepName(step), step["with"])
				}
			}
			if entry["endpoint"] != nil {
				adapter, _ := entry["adapter"].(string)
				entry["endpoint"] = c.redactEndpoint(section, adapter, entry["endpoint"])
			}
		}
	}
	redactNotify(object(plain, notifyKey))
	out, err := yaml.Marshal(redact(plain, map[string]any{}, nil))
	if err != nil {
		return nil, fmt.Errorf("redact %s: %w", name, err)
	}
	return out, nil
}

// WithoutSecrets returns a copy of the deployment whose endpoints and steps are redacted as by
// [Redacted].
func (d *Deployment) WithoutSecrets(adapters map[string]AdapterFacts) *Deployment {
	c := comparison{adapters: adapters, schemas: map[string]*schema{}}
	out := *d
	out.Files = nil // only admins may read them
	out.Notify = ApplicationNotify{To: d.Notify.To}
	out.ReceiveLocations, out.SendPorts = maps.Clone(d.ReceiveLocations), maps.Clone(d.SendPorts)
	for name, l := range out.ReceiveLocations {
		l.Endpoint, _ = c.redactEndpoint("receive_locations", l.Adapter, l.Endpoint).(map[string]any)
		l.Source, l.Steps = credential.HideURLs(l.Source), c.redactSteps(l.Steps)
		out.ReceiveLocations[name] = l
	}
	for name, p := range out.SendPorts {
		p.Endpoint, _ = c.redactEndpoint("send_ports", p.Adapter, p.Endpoint).(map[string]any)
		p.Steps = c.redactSteps(p.Steps)
		p.ResponseSteps = c.redactSteps(p.ResponseSteps)
		out.SendPorts[name] = p
	}
	return &out
}

func (c *comparison) redactEndpoint(section, adapter string, endpoint any) any {
	var root map[string]any
	if s := c.schemaOf(section, adapter); s != nil {
		root = s.raw
	}
	return redact(endpoint, root, root)
}

// redact hides possible secrets in v. about is v's part of the schema root. It is nil if v is
// unknown, and empty if v has no secret properties.
func redact(v any, about, root map[string]any) any {
	about = resolveRef(root, about)
	secret := isSecret(about, root)
	switch v := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for key, item := range v {
			sub := about
			if len(about) > 0 && !secret {
				if sub = object(object(about, "properties"), key); sub == nil {
					sub = object(about, "additionalProperties")
				}
			}
			if out[key] = redact(item, sub, root); len(about) > 0 {
				out[key] = redactByName(key, out[key], object(about, "properties")[key] != nil)
			}
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			sub := about
			if about[protocol.CommandKeyword] == true && i > 0 {
				sub = nil // an argument can be a password
			} else if items := object(about, "items"); items != nil && !secret {
				sub = items
			}
			out[i] = redact(item, sub, root)
		}
		return out
	case string:
		refs, bad := references(v)
		whole := bad == nil && len(refs) == 1 && refs[0].start == 0 && refs[0].end == len(v)
		if !whole && (about == nil || secret) {
			return hidden
		}
		return credential.HideURLs(v)
	default:
		if secret {
			return hidden
		}
		return v
	}
}

// isSecret reports whether a schema or one of its alternatives is marked as secret.
func isSecret(about, root map[string]any) bool {
	for _, keyword := range []string{"anyOf", "oneOf", "allOf"} {
		alternatives, _ := about[keyword].([]any)
		for _, one := range alternatives {
			if s, _ := one.(map[string]any); resolveRef(root, s)["writeOnly"] == true {
				return true
			}
		}
	}
	return about["writeOnly"] == true
}
