package bindings

import (
	"cmp"
	"maps"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// The adapters that become the http adapter.
const (
	plainHTTP = "HTTP"
	webHTTP   = "WCF-WEBHTTP"
	basicHTTP = "WCF-BASICHTTP"
	wsHTTP    = "WCF-WSHTTP"
)

func (e *endpoint) uses(adapters ...string) bool {
	return slices.Contains(adapters, e.converterName())
}

func (e *endpoint) usesHTTP() bool { return e.uses(plainHTTP, webHTTP, basicHTTP, wsHTTP) }

var httpMethods = []string{"POST", "PUT", "PATCH", "DELETE", "GET"}

// sendHTTP converts a port of the HTTP adapter.
func sendHTTP(e *entry) string {
	p := e.props
	server := e.url(e.address)
	e.headers("Content-Type: " + cmp.Or(p.text("ContentType"), "text/xml"))
	e.httpConnection(server)
	return e.finishHTTPPort()
}

// httpConnection writes the timeout, the login and the proxy of a port of the HTTP adapter.
func (e *entry) httpConnection(server string) {
	p := e.props
	if seconds := p.number("RequestTimeout"); seconds > 0 {
		e.set("timeout", duration(time.Duration(min(seconds, 3600))*time.Second))
	}
	e.httpLogin(p.text("AuthenticationScheme"), server)
	if thumbprint := p.text("Certificate"); thumbprint != "" {
		e.httpCertificate(thumbprint, server)
	}
	switch {
	case !p.off("UseHandlerSetting") && !p.flag("UseProxy"):
		e.note(handlerProxy)
	case p.flag("UseProxy"):
		e.httpProxy("http://" + net.JoinHostPort(p.text("ProxyName"), cmp.Or(p.text("ProxyPort"), "80")))
	}
	p.ignore("EnableChunkedEncoding", "MaxRedirects", "UseProxy", "ProxyName", "ProxyPort")
}

const handlerProxy = "used the proxy of its send handler, which is not in the export; set proxy if there was one"

func (e *entry) finishHTTPPort() string {
	if e.plainText && e.authenticates {
		e.settings.add("tls", "none", "as in BizTalk; to encrypt the login, use an https URL and remove this line")
	}
	if e.props.flag("UseSSO") {
		e.lacks("it looked up credentials for each message in Enterprise Single Sign-On; set one account for the port")
	}
	e.props.ignore("uri", "UserName", "Password", "ProxyUserName", "ProxyPassword", "AffiliateApplicationName")
	e.note("BizTalk repeated every failed request; Fairlead suspends a message after a timeout or a 500, unless you set idempotent or on_status")
	return "http"
}

var (
	percentEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}|%`)
	urlVariable   = regexp.MustCompile(`\$?\{[^{}]*\}|[{}]`)
	dotSegment    = regexp.MustCompile(`(?i)(/|\\|%2f|%5c)(\.|%2e){1,2}($|[/?;\\]|%2f|%5c|%3b)`)
)

// url writes the URL of a port and returns its host. {NAME} is a variable of a URI template.
func (e *entry) url(address string) (host string) {
	if variable.FindString(address) == address && address != "" {
		e.set("url", address)
		return e.name
	}
	address, _, _ = strings.Cut(address, "#")
	scheme, rest, _ := strings.Cut(address, "://")
	end := strings.IndexAny(rest+"/", "/?")
	origin := strings.ToLower(scheme) + "://" + rest[:end]
	u, err := url.Parse(variable.ReplaceAllString(origin, "1"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.User != nil || !validHostPort(u) || dotSegment.MatchString(rest) {
		e.lacks("its address is not a plain http or https URL; set url, with any credentials in user and password")
		e.settings.add("url", "https://replace.invalid/", "")
		return e.name
	}
	e.variables(address)
	e.plainText = u.Scheme == "http"
	path, query, hasQuery := strings.Cut(rest[end:], "?")
	text := escaped(origin) + e.urlText(path)
	if credential.InURL(origin+path) && !e.hasVariable(path) { // a webhook
		text = escaped(origin) + "/" + e.secretReference(e.name+"-path", "URL path of "+e.of+", without the leading slash")
	}
	if hasQuery {
		pairs := strings.Split(query, "&")
		for i, pair := range pairs {
			if name, value, _ := strings.Cut(pair, "="); value != "" && credential.MayBeParameter(name) && !e.hasVariable(value) {
				pairs[i] = e.urlText(name) + "=" + e.secretReference(e.name+"-"+name, "percent-encoded query parameter "+shortened(name)+" of "+e.of)
			} else {
				pairs[i] = e.urlText(pair)
			}
		}
		text += "?" + strings.Join(pairs, "&")
	}
	e.settings.add("url", text, "")
	return u.Hostname()
}

func (e *entry) hasVariable(text string) bool {
	return variable.MatchString(text) || e.uses(webHTTP) && strings.Contains(text, "{")
}

func validHostPort(u *url.URL) bool {
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "80"), 10, 16)
	return u.Hostname() != "" && err == nil && port > 0
}

// urlText converts part of a path or query.
func (e *entry) urlText(text string) string {
	text = percentEscape.ReplaceAllStringFunc(oneLine(text), func(found string) string {
		if found == "%" {
			return "%25"
		}
		return strings.ToUpper(found) // validation takes %c3% for a macro
	})
	text = strings.NewReplacer(" ", "%20", `\`, "%5C").Replace(text)
	return urlVariable.ReplaceAllStringFunc(text, func(found string) string {
		switch {
		case variable.MatchString(found):
			return escaped(found)
		case len(found) == 1 || found[0] == '$' || !e.uses(webHTTP):
			return url.QueryEscape(found)
		}
		if property := e.promotedVariable(strings.Trim(found, "{}")); property != "" {
			return "{{" + property + "}}"
		}
		name := "custom.url_" + strings.ReplaceAll(slug(found, 50), "-", "_")
		e.lacks("URL variable %s came from a promoted property, whose XPath is not in the export; set %s with an extract step", shortened(found), name)
		return "{{" + name + "}}"
	})
}

// headers writes headers that are given as lines of NAME: VALUE.
func (e *entry) headers(lines string) {
	const reserved = " host content-length transfer-encoding trailer te connection upgrade expect proxy-authorization idempotency-key "
	values := map[string]string{}
	for line := range strings.Lines(lines) {
		name, value, _ := strings.Cut(oneLine(line), ":")
		name, value = strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(value)
		switch {
		case name == "":
		case !httpguts.ValidHeaderFieldName(name) || strings.Contains(value, "{{") || macroLike.MatchString(value):
			e.lacks("one of its HTTP headers cannot be converted; add it to headers")
		case strings.Contains(reserved, " "+name+" ") || name == "authorization" && e.authenticates:
			e.lacks("HTTP header %s is set by the adapter; check that the server does not need the old value", name)
		case credential.MayBeParameter(name) || authorization.MatchString(value) || credential.InURL(value):
			values[name] = e.secretReference(e.name+"-"+name, "header "+shortened(name)+" of "+e.of)
		default:
			e.variables(value)
			values[name] = escaped(value)
		}
	}
	headers := &section{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		headers.add(name, values[name], "")
	}
	e.settings.add("headers", headers, "")
}

// macroLike matches text that validation rejects as a macro.
var macroLike = regexp.MustCompile(`%[A-Za-z][A-Za-z0-9_.]*%`)

// httpLogin converts an authentication scheme of the HTTP adapter, or a credential type of WCF.
func (e *entry) httpLogin(scheme, server string) {
	user := e.props.text("UserName")
	switch strings.ToLower(scheme) {
	case "", "none", "anonymous":
		return
	case "basic":
		e.set("auth", "basic")
	case "windows", "kerberos":
		e.lacks("authenticated with Kerberos or NTLM, but Fairlead supports only NTLM; check that the server allows it")
		fallthrough
	case "ntlm":
		e.set("auth", "ntlm")
		user = "" // BizTalk used the host's account
	default:
		e.lacks("%s authentication has no equivalent; see auth for the supported methods", shortened(scheme))
		return
	}
	e.authenticates = true
	if user != "" && oneLine(user) == user && !strings.Contains(user, ":") {
		e.login(user, server)
		return
	}
	e.secret("user", "user-at-"+server, "user name for "+server+" (or write it directly in this file)")
	e.secret("password", "password-at-"+server, "password for "+server)
}

func (e *entry) httpCertificate(thumbprint, server string) {
	if e.plainText {
		return // BizTalk did not use it either
	}
	name := cmp.Or(slug(thumbprint, 8), server)
	e.secret("client_certificate", "certificate-"+name, "client certificate "+shortened(thumbprint)+" for "+server+", in PEM format")
	e.secret("client_key", "key-"+name, "private key of that certificate, in PEM format")
}

func (e *entry) httpProxy(address string) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" || !validHostPort(u) {
		e.lacks("the address of its proxy cannot be converted; set proxy to http://HOST:PORT")
		return
	}
	e.set("proxy", "http://"+net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "80")))
	if user := e.props.text("ProxyUserName"); user != "" {
		e.set("proxy_user", user)
		e.secret("proxy_password", user+"-at-"+u.Hostname(), "password for "+user+" at proxy "+u.Hostname())
	}
	e.note("the proxy must allow CONNECT to the server's port, and basic authentication if it needs a login")
}
