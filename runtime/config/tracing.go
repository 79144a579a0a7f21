package config

import (
	"net/url"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// TracingSection configures the export of spans. It is disabled if URL is empty.
type TracingSection struct {
	URL string `json:"url,omitempty" jsonschema_description:"URL of an OTLP/HTTP collector, such as http://localhost:4318. Without a path, /v1/traces is used. Default: no spans are recorded."`
	// Headers has its references resolved.
	Headers map[string]sdk.Secret `json:"headers,omitempty" jsonschema_description:"HTTP headers for the collector, such as Authorization. Values may contain ${file:/path}, ${env:NAME} or ${command:NAME}."`
	TLS     string                `json:"tls,omitempty" jsonschema:"enum=auto,enum=none" jsonschema_description:"With none, credentials may be sent to an http:// url on another machine. Default: auto."`
	CAFile  string                `json:"ca_file,omitempty" jsonschema_description:"PEM file with the CA certificates that sign the collector's certificate. Default: the system's."`
	// SampleRatio is nil if it is not set.
	SampleRatio *float64 `json:"sample_ratio,omitempty" jsonschema:"minimum=0,maximum=1" jsonschema_description:"Fraction of messages to trace, the same on every node. A message that arrives with a traceparent follows its sender's decision instead. Default: 1."`
}

// tracing validates the tracing section and resolves its secrets.
func (c *nodeCheck) tracing() {
	t, at := &c.node.Tracing, keyPath{"tracing"}
	c.absolute(at.with("ca_file"), &t.CAFile)
	confidential := false
	for _, name := range sortedKeys(t.Headers) {
		written := t.Headers[name].Reveal()
		confidential = confidential || credential.InHeader(name, written) || strings.Contains(written, "${")
		if value, ok := c.secret(at.with("headers", name), t.Headers[name], true); ok {
			t.Headers[name] = sdk.Secret(value)
		}
		if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(t.Headers[name].Reveal()) {
			c.errorf(at.with("headers", name), "use a name without spaces and a value of one line", "is not a valid HTTP header")
		}
	}
	if confidential {
		c.refuseCleartext(at.with("url"), netconf.Client{}.CleartextProblem("url", t.URL, t.TLS))
	}
	switch u, err := url.Parse(t.URL); {
	case c.isSuspect(at.with("url")):
	case t.URL == "":
		if len(t.Headers) > 0 || t.CAFile != "" || t.SampleRatio != nil {
			c.errorf(at, "set url to an OTLP/HTTP collector, such as http://localhost:4318", "has no collector")
		}
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		c.errorf(at.with("url"), "use a form such as http://localhost:4318", "is not an HTTP or HTTPS URL")
	case u.User != nil || u.RawQuery != "":
		c.errorf(at.with("url"), "put credentials in tracing.headers", "must not have a user or a query")
	case strings.Trim(u.Path, "/") == "":
		u.Path = "/v1/traces"
		t.URL = u.String()
	}
}
