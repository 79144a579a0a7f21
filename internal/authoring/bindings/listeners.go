package bindings

import (
	"encoding/xml"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"
)

// firstListenPort is the port of the first listener. IIS sites are not in the export.
const firstListenPort = 8080

// listeners assigns addresses to HTTP receive locations.
type listeners struct {
	ports map[string]int  // by host and protocol, because hosts can share a node
	paths map[string]bool // with their ports
}

// receiveHTTP converts a location of the HTTP adapter.
func receiveHTTP(e *entry, _ *section) (string, time.Duration) {
	e.listen(false, e.address)
	e.basicCaller()
	e.lacks("its authentication and TLS were configured in IIS, which is not in the export; set auth, callers and tls")
	if e.props.flag("ReturnCorrelationHandle") && !e.twoWay {
		e.note("the response to a request no longer contains a correlation handle")
	}
	if e.props.text("ResponseContentType") != "" && e.twoWay {
		e.note("replies have the content type that the service returns")
	}
	e.props.ignore("uri", "ReturnCorrelationHandle", "SuspendFailedRequests")
	return "http", 0
}

// receiveWCF converts a location of WCF-WebHttp, WCF-BasicHttp or WCF-WSHttp.
func receiveWCF(e *entry, _ *section) (string, time.Duration) {
	e.readCustomBinding()
	p := e.props
	tls, credential := e.wcfSecurity()
	address := e.address
	if e.uses(webHTTP) {
		address = e.webOperations()
	} else {
		e.note("Fairlead does not publish a WSDL; give callers a copy")
	}
	e.listen(tls, address)
	switch {
	case credential == "none":
		e.set("auth", "none")
		e.lacks("it has no authentication, so anyone who can reach the port could submit messages; set auth and callers, or accept that")
	case credential == "certificate" && tls:
		e.set("auth", "certificate")
		e.secret("client_ca", e.name+"-client-ca", "CA of the callers of "+e.of+", in PEM format")
		e.settings.add("callers", []*section{mapping("name", "caller", "subject", e.secretReference(e.name+"-subject", "common name in the certificate of the caller of "+e.of))}, "")
		e.lacks("IIS decided which client certificates to accept, which is not in the export; list them under callers")
	case credential == "basic":
		e.basicCaller()
		e.note("callers logged in with Windows accounts, which are not in the export; add each further account under callers")
	default:
		e.basicCaller()
		e.lacks("its callers' authentication (Windows, digest or WS-Security) is not supported on a listener; switch them to basic, bearer or certificate")
	}
	if size := p.number("MaxReceivedMessageSize"); size > 0 {
		e.set("max_body_size", min(size, 1<<30))
	}
	if timeout := timeSpan(p.text("SendTimeout")); timeout > 0 {
		e.set("timeout", duration(timeout))
	}
	if p.flag("IncludeExceptionDetailInFaults") {
		e.set("error_details", true)
	}
	if p.text("HttpHeaders") != "" {
		e.lacks("it added fixed headers to its replies; reply_headers passes on only those of the service")
	}
	p.ignore("uri", "MaxConcurrentCalls", "SuspendMessageOnFailure", "DisableLocationOnFailure")
	e.finishWCF()
	return "http", 0
}

func (e *entry) basicCaller() {
	e.set("auth", "basic")
	user := e.secretReference(e.name+"-user", "user name of the caller of "+e.of+" (or write it directly in this file)")
	password := e.secretReference(e.name+"-password", "password of the caller of "+e.of)
	e.settings.add("callers", []*section{mapping("name", "caller", "user", user, "password", password)}, "")
}

// webOperations writes the methods of a WCF-WebHttp location and returns its path.
func (e *entry) webOperations() string {
	operations := []*element{{}}
	if text := e.props.text("HttpMethodAndUrl"); strings.HasPrefix(text, "<") {
		operations = e.operations(text)
	} else if text != "" {
		operations[0].attributes = []xml.Attr{{Name: xml.Name{Local: "Method"}, Value: text}}
	}
	var methods, paths []string
	for _, o := range operations {
		switch method := strings.ToUpper(o.attribute("Method")); {
		case method == "" || method == "*":
			methods = append(methods, httpMethods...)
		case slices.Contains(httpMethods, method):
			methods = append(methods, method)
		default:
			e.lacks("method %s is not supported", shortened(method))
		}
		paths = append(paths, strings.Trim(o.attribute("Url"), "/"))
	}
	slices.Sort(methods)
	e.settings.add("methods", slices.Compact(methods), "")
	if paths = slices.Compact(paths); len(paths) == 1 && !strings.ContainsAny(paths[0], "{?*") {
		return e.address + "/" + paths[0]
	}
	e.lacks("it matched URI templates and promoted their variables; it now accepts every path below its own, so check http.path and http.query.NAME in routes")
	return e.address + "/*"
}

// listen writes the address, the path and the certificate of a location.
func (e *entry) listen(tls bool, address string) {
	l, site := &e.c.listeners, fmt.Sprint(e.host, "\x00", tls, e.as2)
	if l.ports[site] == 0 {
		l.ports[site] = firstListenPort + len(l.ports)
	}
	port := l.ports[site]
	at := e.listenPath(address)
	if l.paths[fmt.Sprint(port, at)] {
		e.lacks("another location has the same path; move the callers to the new one, or use one location and route on http.query")
		for at = "/" + e.name; l.paths[fmt.Sprint(port, at)]; {
			at += "-2"
		}
	}
	l.paths[fmt.Sprint(port, at)] = true
	e.settings.add("listen", fmt.Sprintf(":%d", port), "")
	e.settings.add("path", at, "")
	e.note("the IIS site is not in the export, so this location listens on port %d; change listen, or point the callers there. Unlike in IIS, the path is case-sensitive", port)
	if tls {
		host := e.c.hosts[e.host]
		e.settings.add("tls", mapping(
			"certificate", e.secretReference(host+"-certificate", "server certificate of host "+host+", in PEM format"),
			"key", e.secretReference(host+"-key", "private key of that certificate, in PEM format")), "")
	}
}

func (e *entry) listenPath(address string) string {
	u, err := url.Parse(address)
	if err != nil || strings.ContainsAny(strings.TrimSuffix(u.Path, "/*"), `*?#{}%\$;`) || oneLine(u.Path) != u.Path {
		e.lacks("its address is not a plain path; set path")
		return "/" + e.name
	}
	if u.RawQuery != "" {
		e.lacks("the query in its address selected this location, but Fairlead matches only the path; check http.query in its routes")
	}
	return path.Clean("/" + u.Path)
}
