package bindings

import (
	"regexp"
	"strings"
)

const customWCF = "WCF-CUSTOM"

// readCustomBinding gives a WCF-Custom endpoint with basicHttpBinding the settings of WCF-BasicHttp.
func (e *entry) readCustomBinding() {
	if !strings.EqualFold(e.adapter, customWCF) {
		return
	}
	p := e.props
	if kind := p.text("BindingType"); !strings.EqualFold(kind, "basicHttpBinding") {
		e.block(causeAdapter.of(e.adapter+" "+kind), e.at, "binding %q was converted as basicHttpBinding; check its SOAP version, headers and security", shortened(kind))
	}
	binding := e.wcfBinding()
	security := binding.child("security")
	p.values["securitymode"] = security.attribute("mode")
	p.values["transportclientcredentialtype"] = security.child("transport").attribute("clientCredentialType")
	for _, name := range []string{"sendTimeout", "messageEncoding", "textEncoding", "maxReceivedMessageSize"} {
		p.values[strings.ToLower(name)] = binding.attribute(name)
	}
	if p.text("ProxyAddress") == "" {
		p.values["proxyaddress"] = binding.attribute("proxyAddress")
	}
	if p.text("ProxyAddress") != "" {
		p.values["proxytouse"] = "UserSpecified"
	}
	p.ignore("IsolationLevel", "EnableTransaction") // this binding has no transactions
}

var (
	topElementPath = regexp.MustCompile(`^/\*\[local-name\(\)\s*=\s*'[^']+'(\s+and\s+namespace-uri\(\)\s*=\s*'[^']*')?\]$`)
	faultPath      = regexp.MustCompile(`^/\*\[local-name\(\)\s*=\s*'Fault'`)
)

// selectsWholeBody reports whether a body path takes the whole element from everything but faults.
// That is the usual setting for typed faults.
func (e *endpoint) selectsWholeBody() bool {
	for path := range strings.SplitSeq(e.props.text("InboundBodyPathExpression"), "|") {
		path = strings.TrimSpace(path)
		if !topElementPath.MatchString(path) && !faultPath.MatchString(path) {
			return false
		}
	}
	encoding := e.props.text("InboundNodeEncoding")
	return encoding == "" || strings.EqualFold(encoding, "Xml")
}
