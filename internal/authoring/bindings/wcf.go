package bindings

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// sendWCF converts a port of WCF-WebHttp, WCF-BasicHttp or WCF-WSHttp.
func sendWCF(e *entry) string {
	e.readCustomBinding()
	p := e.props
	address := e.address
	if e.uses(webHTTP) {
		address = e.webOperation()
	}
	server := e.url(address)
	if timeout := timeSpan(p.text("SendTimeout")); timeout > 0 {
		e.set("timeout", duration(timeout))
	}
	if _, credential := e.wcfSecurity(); credential == "certificate" {
		e.httpCertificate(p.text("ClientCertificate"), server)
	} else {
		e.httpLogin(credential, server)
	}
	if e.uses(webHTTP) {
		e.headers(e.defaultWebHeaders() + p.text("HttpHeaders"))
	} else {
		e.soapPort()
	}
	switch strings.ToLower(p.text("ProxyToUse")) {
	case "userspecified":
		e.httpProxy(p.text("ProxyAddress"))
	case "default":
		e.note(handlerProxy)
	}
	if p.text("ServiceCertificate")+p.text("Identity") != "" {
		e.note("the server's certificate is verified by host name instead of by the configured identity; set ca_file for a private CA")
	}
	p.ignore("ClientCertificate", "ProxyAddress", "MaxReceivedMessageSize")
	e.finishWCF()
	return e.finishHTTPPort()
}

// defaultWebHeaders returns the header lines that WCF-WebHttp sent unless the port overrode them.
func (e *entry) defaultWebHeaders() string {
	if method := e.settings.value("method"); method == "GET" || method == "DELETE" {
		return ""
	}
	return "Content-Type: application/xml; charset=utf-8\n"
}

// operations returns the Operation elements of a setting that holds a mapping.
func (e *entry) operations(text string) []*element {
	root, err := e.x.reader.parse([]byte(text), 1)
	if err != nil {
		e.lacks("its list of operations cannot be parsed: %v", err)
		return nil
	}
	return root.all("Operation")
}

// portOperation returns the first operation of a port's mapping.
func (e *entry) portOperation(text string) *element {
	all := e.operations(text)
	if len(all) > 1 {
		e.lacks("it chose among %d operations by BTS.Operation, and only the first was converted; add a port and a route for each of the others", len(all))
	}
	return append(all, &element{})[0]
}

// webOperation writes the method of a WCF-WebHttp port and returns its URI template.
func (e *entry) webOperation() string {
	method, address := e.props.text("HttpMethodAndUrl"), e.address
	if strings.HasPrefix(method, "<") {
		operation := e.portOperation(method)
		method = operation.attribute("Method")
		if rest := operation.attribute("Url"); strings.HasPrefix(rest, "?") {
			address += rest
		} else if rest != "" {
			address = strings.TrimSuffix(address, "/") + "/" + strings.TrimPrefix(rest, "/")
		}
	}
	method = strings.ToUpper(cmp.Or(method, "POST"))
	bodiless := strings.Contains(strings.ToUpper(e.props.text("SuppressMessageBodyForHttpVerbs")), method)
	switch {
	case !slices.Contains(httpMethods, method):
		e.lacks("method %s is not supported; set method", shortened(method))
		return address
	case method == "DELETE" && !bodiless:
		e.lacks("its DELETE requests had a body, which Fairlead does not send; check that the server needs none")
	case bodiless && method != "GET" && method != "DELETE":
		e.lacks("its %s requests had no body, but Fairlead sends the message; add a step that empties it", method)
	}
	e.set("method", method)
	return address
}

func (e *entry) soapPort() {
	e.set("soap", e.soapVersion())
	action := e.props.text("StaticAction")
	if strings.HasPrefix(action, "<") {
		action = e.portOperation(action).attribute("Action")
	}
	if strings.ContainsAny(action, `"\`) || strings.Contains(action, "{{") || macroLike.MatchString(action) {
		e.lacks("SOAP action %s cannot be converted; set soap_action", shortened(action))
	} else if action != "" {
		e.set("soap_action", oneLine(action))
	}
	if !e.props.off("PropagateFaultMessage") && e.twoWay {
		e.settings.add("on_status", mapping("permanent", []int{500}), "returns every fault to a waiting caller")
	}
}

// wcfSecurity reports whether the endpoint used TLS, and its credential type in lowercase.
func (e *entry) wcfSecurity() (tls bool, credential string) {
	credential = strings.ToLower(e.props.text("TransportClientCredentialType"))
	switch mode := e.props.text("SecurityMode"); strings.ToLower(mode) {
	case "", "none":
		return false, "none"
	case "transport":
		return true, cmp.Or(credential, "none")
	case "transportcredentialonly":
		return false, cmp.Or(credential, "none")
	default:
		e.lacks("security mode %s needs WS-Security, which is not supported; use transport security, or a command step", shortened(mode))
		return !strings.EqualFold(mode, "Message"), ""
	}
}

// finishWCF checks the settings that ports and locations share.
func (e *entry) finishWCF() {
	p := e.props
	if e.uses(wsHTTP) {
		e.lacks("WCF-WSHttp needs WS-Addressing headers, which the import does not generate; set headers and understood on its soap steps")
		p.ignore("NegotiateServiceCredential", "EstablishSecurityContext")
	}
	if p.flag("UseAcsAuthentication") || p.flag("UseSasAuthentication") {
		e.lacks("Azure Relay authentication (ACS or SAS) has no equivalent; supply a token with token_command")
	}
	if strings.EqualFold(p.text("MessageEncoding"), "Mtom") {
		e.lacks("Fairlead reads MTOM, but writes plain XML; check that the other side accepts that")
	}
	if encoding := p.text("TextEncoding"); encoding != "" && !strings.EqualFold(encoding, "utf-8") {
		e.lacks("BizTalk converted messages to %s; add a charset step", shortened(encoding))
	}
	p.ignore("OpenTimeout", "CloseTimeout", "AlgorithmSuite", "MessageClientCredentialType", "ServiceCertificate", "Identity", "VariablePropertyMapping",
		"UseSasAuthentication", "SharedAccessKeyName", "SharedAccessKey", "IssuerName", "IssuerSecret", "StsUri",
		"InboundBodyLocation", "InboundBodyPathExpression", "InboundNodeEncoding", "OutboundBodyLocation", "OutboundXmlTemplate") // see fromWire and toWire
}

// timeSpan parses a .NET time span such as 00:01:00, up to one hour. It returns 0 if there is none.
func timeSpan(text string) time.Duration {
	t, err := time.Parse(time.TimeOnly, text)
	switch {
	case err == nil:
		return min(t.Sub(time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC)), time.Hour)
	case strings.Count(text, ":") == 2: // with days
		return time.Hour
	}
	return 0
}
