package config

import (
	"strconv"

	"github.com/fairlead-io/fairlead/runtime/notify"
	"github.com/fairlead-io/fairlead/sdk"
)

const notifyKey = "notify"

// ApplicationNotify names the recipients of an application's alerts.
type ApplicationNotify struct {
	To            []string `json:"to,omitempty" jsonschema:"maxItems=20" jsonschema_description:"Email addresses, at most 20. The mail is sent through the server in the cluster's notify.smtp setting."`
	URL           string   `json:"url,omitempty" jsonschema_description:"Webhook URL that receives an HTTP POST. Use a reference such as ${secret:NAME} for any part that is secret. Default: no webhook."`
	Authorization string   `json:"authorization,omitempty" jsonschema_description:"Value of the webhook's Authorization header, such as Bearer ${secret:NAME}."`
	TLS           string   `json:"tls,omitempty" jsonschema:"enum=auto,enum=none" jsonschema_description:"With none, credentials may be sent to an http:// url on another machine. Default: auto."`
	Template      string   `json:"template,omitempty" jsonschema:"maxLength=4096" jsonschema_description:"Template for the webhook's body. It can use {{.FIELD}}, {{json .FIELD}} and {{if .FIELD}} with Cluster, Application, Node, Subject, Text, Brief, Begun, Over, Alert and Authorization. Default: a JSON object, which includes text for chat services."`
}

// IsZero reports whether nothing is set. An empty list counts as not set.
func (n ApplicationNotify) IsZero() bool {
	return len(n.To) == 0 && n.URL+n.Authorization+n.TLS+n.Template == ""
}

// Credentials returns the settings that may contain references and secrets, by key.
func (n ApplicationNotify) Credentials() map[string]any {
	return map[string]any{"url": n.URL, "authorization": n.Authorization}
}

// Webhook returns the settings of the application's webhook. It takes only the CAs and the proxy from
// the cluster's section, so the webhook never receives the cluster's credentials.
func (n ApplicationNotify) Webhook(cluster NotifySection) NotifySection {
	return NotifySection{
		URL: sdk.Secret(n.URL), Authorization: sdk.Secret(n.Authorization), TLS: n.TLS, Template: n.Template,
		CAFile: cluster.CAFile, Proxy: cluster.Proxy, ProxyUser: cluster.ProxyUser, ProxyPassword: cluster.ProxyPassword,
	}
}

// notify validates a deployment's notify section.
func (c *deploymentCheck) notify() {
	at := keyPath{notifyKey}
	section := object(c.value, notifyKey)
	for _, key := range []string{"to", "template"} {
		c.refuseReferences(section[key], at.with(key), "use a literal value or ${var:NAME}", "notify allows references only in url and authorization")
	}
	addresses, _ := section["to"].([]any)
	for i, item := range addresses {
		p := at.with("to", strconv.Itoa(i))
		if address, ok := item.(string); ok && !c.isSuspect(p) {
			c.mailAddress(p, address)
		}
	}
	template, _ := section["template"].(string)
	if err := notify.CheckApplicationTemplate(template); err != nil {
		c.errorf(at.with("template"), "see docs/how-to/notifications.md", "is invalid: %v", err)
	}
	for _, key := range []string{"url", "authorization"} {
		if text, _ := section[key].(string); text != "" && !c.isSuspect(at.with(key)) {
			c.notifyCredential(key, text)
		}
	}
	var n ApplicationNotify
	n.URL, _ = section["url"].(string)
	n.Authorization, _ = section["authorization"].(string)
	n.TLS, _ = section["tls"].(string)
	c.refuseCleartext(at.with("url"), n.Webhook(NotifySection{}).Webhook().CleartextProblem())
}

func (c *deploymentCheck) notifyCredential(key, text string) {
	at := keyPath{notifyKey, key}
	refs, err := references(text)
	if err != nil {
		c.errorf(at, err.remedy, "%s", err.problem)
		return
	}
	if key == "url" && len(refs) == 0 {
		c.webhookURL(at, text)
	}
	e := newEndpointCheck(c)
	e.literalSecrets(map[string]any{"additionalProperties": map[string]any{"writeOnly": key != "url"}}, map[string]any{key: text}, keyPath{notifyKey})
	if !c.facts.NoNotifications {
		e.missingSecrets(refs, at)
	}
}

// isPublicNotifyKey is false for the webhook's settings. Services take their keys in the URL, a
// header or the body.
func isPublicNotifyKey(key string) bool { return key == "to" }

func redactNotify(section map[string]any) {
	for key, v := range section {
		if !isPublicNotifyKey(key) && v != "" {
			section[key] = redact(v, nil, nil)
		}
	}
}

func (c *comparison) notify(was, is map[string]any) {
	for _, key := range unionKeys(was, is) {
		c.compare("notify: ", key, was[key], is[key], func(string) bool { return isPublicNotifyKey(key) })
	}
}
