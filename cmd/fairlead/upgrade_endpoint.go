package main

import (
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// previewedEndpoint is a deployed location or port, which an upgrade may affect.
type previewedEndpoint struct {
	adapter string
	sends   bool
	// replies means that a location names the port in reply_from.
	replies    bool
	properties map[string]any
	steps      []config.Step
}

func (e previewedEndpoint) uses(adapters ...string) bool { return slices.Contains(adapters, e.adapter) }
func (e previewedEndpoint) sets(property string) bool    { return e.properties[property] != nil }

func (e previewedEndpoint) hasStep(names ...string) bool {
	return slices.ContainsFunc(e.steps, func(s config.Step) bool { return slices.Contains(names, s.Step) })
}

func (e previewedEndpoint) readsLegacyText() bool {
	return slices.ContainsFunc(e.steps, func(s config.Step) bool {
		isEDI := func(key string) bool { return slices.Contains([]any{"x12", "edifact", "hl7"}, s.With[key]) }
		return s.With["encoding"] != nil || s.Step == "charset" || isEDI("format") || isEDI("from")
	})
}

func (e previewedEndpoint) hasDefaultWait() bool {
	return !e.sends && !e.setsAny("stable_for", "max_write_pause", "done_file")
}

func (e previewedEndpoint) setsAny(properties ...string) bool {
	return slices.ContainsFunc(properties, e.sets)
}

func (e previewedEndpoint) text(property string) string {
	text, _ := e.properties[property].(string)
	return text
}

func (e previewedEndpoint) isLocal() bool { return isLocalAddress(e.text("address")) }

func isLocalAddress(address string) bool {
	host := (&url.URL{Host: address}).Hostname()
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

func (e previewedEndpoint) deletesEmails() bool {
	if e.uses("pop3") {
		return e.text("after_delivery") != "keep" || e.setsAny("keep_days", "keep_latest")
	}
	return e.uses("imap") && e.text("after_delivery") == "delete" && !e.sets("copy_to")
}

// exposes reports whether a property has a URL with one of the schemes that leaves the machine, or a
// reference that may be one.
func (e previewedEndpoint) exposes(property string, schemes ...string) bool {
	if strings.HasPrefix(e.text(property), "${") {
		return true
	}
	return slices.ContainsFunc(strings.Split(e.text(property), ","), func(address string) bool {
		scheme, rest, _ := strings.Cut(strings.TrimSpace(address), "://")
		host, _, _ := strings.Cut(rest, "/")
		return slices.Contains(schemes, strings.ToLower(scheme)) && (e.sets("proxy") || !isLocalAddress(host))
	})
}

// sendsCleartextLogin covers the adapters that required no TLS for a login before release 0.9.0.
func (e previewedEndpoint) sendsCleartextLogin() bool {
	switch {
	case e.properties["tls"] == "none":
		return false
	case e.uses("http") && !e.sends:
		asks := slices.Contains([]string{"basic", "bearer", "api_key"}, e.text("auth"))
		return asks && !e.sets("tls") && !isLocalAddress(e.text("listen"))
	case e.uses("as2") && !e.sends:
		partners, _ := e.properties["partners"].([]any)
		return slices.ContainsFunc(partners, func(p any) bool {
			properties, _ := p.(map[string]any)
			partner := previewedEndpoint{properties: properties}
			return partner.sets("mdn_user") && partner.exposes("mdn_url", "http")
		})
	case e.uses("http", "http-poll", "as2"):
		return e.hasHTTPLogin() && e.exposes("url", "http")
	case e.uses("queue"):
		hasTLS := e.properties["tls"] == "required" || e.setsAny("ca_file", "server_name", "client_certificate", "tls_pins", "insecure_skip_verify")
		logsIn := e.setsAny("password", "token", "token_url", "token_file", "token_command")
		return logsIn && !hasTLS && e.exposes("broker", "nats", "amqp", "amqp1", "kafka")
	case e.uses("s3", "azureblob") && e.sets("sts_url"):
		return e.sets("role_arn") && e.exposes("sts_url", "http")
	}
	return e.uses("s3", "azureblob") && e.setsAny("role_arn", "sas_token") && e.exposes("url", "http")
}

func (e previewedEndpoint) hasHTTPLogin() bool {
	headers, _ := e.properties["headers"].(map[string]any)
	_, query, _ := strings.Cut(e.text("url"), "?")
	isKey := func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		return credential.EndsLikeName(name)
	}
	hasKey := slices.ContainsFunc(strings.Split(query, "&"), isKey) || slices.ContainsFunc(slices.Collect(maps.Keys(headers)), credential.IsName)
	return hasKey || e.sets("auth") && e.text("auth") != "none"
}
