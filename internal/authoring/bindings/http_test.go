package bindings

import (
	"fmt"
	"html"
	"strings"
	"testing"
)

const basicLogin = "SecurityMode=Transport|TransportClientCredentialType=Basic"

// customProps returns escaped adapter settings, which are written as "KEY=VALUE|...".
func customProps(settings string) string {
	xml := ""
	for setting := range strings.SplitSeq(settings, "|") {
		if key, value, ok := strings.Cut(setting, "="); ok {
			xml += fmt.Sprintf(`<%s vt="8">%s</%[1]s>`, key, html.EscapeString(value))
		}
	}
	return html.EscapeString("<CustomProps>" + xml + "</CustomProps>")
}

func webPort(name, adapter, address, settings, filter, more string) string {
	return fmt.Sprintf(`<SendPort Name="%s">%s<PrimaryTransport><Address>%s</Address><TransportType Name="%s"/><TransportTypeData>%s</TransportTypeData></PrimaryTransport>
<Filter>%s</Filter></SendPort>`, name, more, html.EscapeString(address), adapter, customProps(settings), filterXML(filter))
}

func webLocation(name, adapter, address, settings, inPort string) string {
	return fmt.Sprintf(`<ReceivePort Name="%s">%s<ReceiveLocations><ReceiveLocation Name="%[1]s"><Address>%[3]s</Address><ReceiveLocationTransportType Name="%s"/>
<ReceiveLocationTransportTypeData>%s</ReceiveLocationTransportTypeData><Enable>true</Enable></ReceiveLocation></ReceiveLocations></ReceivePort>`,
		name, inPort, address, adapter, customProps(settings))
}

func twoWay(port string) string { return strings.Replace(port, ">", ` IsTwoWay="true">`, 1) }

func (f flow) has(endpoint map[string]any, want string) {
	f.t.Helper()
	if got := fmt.Sprint(endpoint); !strings.Contains(got, want) {
		f.t.Errorf("got %s, want %s", got, want)
	}
}

func TestHTTPPorts(t *testing.T) {
	const url, web, soap = "https://api.example/v1", "WCF-WebHttp", "WCF-BasicHttp"
	mapping := func(operations string) string {
		return "HttpMethodAndUrl=<BtsHttpUrlMapping>" + operations + "</BtsHttpUrlMapping>"
	}
	for name, c := range map[string]struct{ adapter, address, settings, want, lacks string }{
		"basic": {"HTTP", url, "AuthenticationScheme=Basic|Username=acme|Password=CANARY|RequestTimeout=90|MaxRedirects=5",
			"map[auth:basic headers:map[content-type:text/xml] password:${secret:acme-at-api-example} timeout:1m30s url:https://api.example/v1 user:acme]", ""},
		"proxy":           {"HTTP", url, "UseHandlerSetting=0|UseProxy=-1|ProxyName=gate|ProxyPort=3128|ProxyUsername=u|ProxyPassword=CANARY", "proxy:http://gate:3128 proxy_password:${secret:u-at-gate}", ""},
		"odd address":     {"HTTP", url + "/a b/%c3%a9%/{x}?v=${V}#top", "", "url:https://api.example/v1/a%20b/%C3%A9%25/%7Bx%7D?v=${env:V}]", ""},
		"key in query":    {"HTTP", url + "?a=1&sig=CANARY", "", "?a=1&sig=${secret:out-sig}", ""},
		"login in URL":    {"HTTP", "https://u:CANARY@api.example/", "", "replace.invalid", "not a plain http or https URL"},
		"dots":            {"HTTP", url + "/%2e%2E/a", "", "replace.invalid", "not a plain http or https URL"},
		"digest":          {"HTTP", url, "AuthenticationScheme=Digest", "", "Digest authentication"},
		"operation":       {web, url + "/", mapping(`<Operation Method="PUT" Url="/orders"/>`) + "|SendTimeout=00:05:00", "map[headers:map[content-type:application/xml; charset=utf-8] method:PUT timeout:5m url:https://api.example/v1/orders]", ""},
		"headers":         {web, url, "HttpHeaders=Content-Type: application/json\r\nX-Api-Key: CANARY", "content-type:application/json x-api-key:${secret:out-x-api-key}", ""},
		"reserved header": {web, url, "HttpHeaders=Host: other", "", "header host"},
		"certificate":     {web, url, "SecurityMode=Transport|TransportClientCredentialType=Certificate|ClientCertificate=AB12", "client_key:${secret:key-ab12}", ""},
		"NTLM":            {web, url, "SecurityMode=Transport|TransportClientCredentialType=Ntlm", "auth:ntlm", ""},
		"Kerberos":        {web, url, "SecurityMode=Transport|TransportClientCredentialType=Windows", "auth:ntlm", "only NTLM"},
		"variable":        {web, url, mapping(`<Operation Method="GET" Url="/orders/{ID}"/>`), "/orders/{{custom.url_id}}", "URL variable {ID}"},
		"two operations":  {web, url, mapping(`<Operation Method="GET"/><Operation Method="PUT"/>`), "", "2 operations"},
		"behavior":        {web, url, `EndpointBehaviorConfiguration=<behavior><oauth secret="CANARY"/></behavior>`, "", "behaviors"},
		"relay key":       {web, url, "UseSasAuthentication=true|SharedAccessKey=CANARY", "", "Azure Relay"},
		"bare body":       {soap, url, `StaticAction=<BtsActionMapping><Operation Action="urn:Add"/></BtsActionMapping>`, "soap:1.1 soap_action:urn:Add", ""},
		"WS-Security":     {soap, url, "SecurityMode=Message", "", "WS-Security"},
		"WSHttp":          {"WCF-WSHttp", url, "", "soap:1.2", "WS-Addressing"},
	} {
		t.Run(name, func(t *testing.T) {
			f := importFlow(t, nil, receivePort("in", "", ""), webPort("out", c.adapter, c.address, c.settings, fromIn, ""))
			f.lacks("out", c.lacks)
			f.has(f.SendPorts["out"].Endpoint, c.want)
			if f.ReceiveLocations["in"].Enabled != (c.lacks == "") || strings.Contains(fmt.Sprint(f.Result), "CANARY") {
				t.Errorf("the location must follow its port, and no secret may be copied:\n%s", f.Result.Deployment)
			}
		})
	}
}

func TestListenersAreNeverSilentlyOpen(t *testing.T) {
	for name, c := range map[string]struct{ adapter, address, settings, want, lacks string }{
		"basic":       {"WCF-WebHttp", "/a/S.svc", basicLogin + `|HttpMethodAndUrl=<M><Operation Method="PUT" Url="/orders"/></M>`, "listen::8080 methods:[PUT] path:/a/S.svc/orders tls:", ""},
		"anonymous":   {"WCF-WebHttp", "/a", "SecurityMode=Transport", "auth:none", "no authentication"},
		"unused type": {"WCF-WebHttp", "/a", "SecurityMode=None|TransportClientCredentialType=Basic", "auth:none", "no authentication"},
		"Windows":     {"WCF-WebHttp", "/a", "SecurityMode=Transport|TransportClientCredentialType=Windows", "auth:basic", "not supported on a listener"},
		"certificate": {"WCF-WebHttp", "/a", "SecurityMode=Transport|TransportClientCredentialType=Certificate", "auth:certificate", "list them under callers"},
		"template":    {"WCF-WebHttp", "/a", basicLogin + `|HttpMethodAndUrl=<M><Operation Method="GET" Url="/{id}"/></M>`, "path:/a/*", "URI templates"},
		"IIS":         {"HTTP", "/a/BTSHTTPReceive.dll?x", "", "auth:basic", "configured in IIS"},
		"envelope":    {"WCF-BasicHttp", "/a", basicLogin + "|InboundBodyLocation=UseEnvelope", "auth:basic", ""},
		"body":        {"WCF-BasicHttp", "/a", basicLogin, "auth:basic", ""},
		"body path":   {"WCF-BasicHttp", "/a", basicLogin + "|InboundBodyLocation=UseBodyPath", "auth:basic", "whole body"},
		"WSHttp":      {"WCF-WSHttp", "/a", "SecurityMode=Message", "auth:basic", "WS-Addressing"},
	} {
		t.Run(name, func(t *testing.T) {
			f := importFlow(t, nil, webLocation("in", c.adapter, c.address, c.settings, ""), sendPort("out", fromIn, ""))
			f.lacks("in", c.lacks)
			f.has(f.ReceiveLocations["in"].Endpoint, c.want)
		})
	}
	f := importFlow(t, nil, webLocation("in", "WCF-WebHttp", "/a", basicLogin, ""), webLocation("twin", "WCF-WebHttp", "/a", basicLogin, ""), sendPort("out", fromIn, ""))
	f.lacks("twin", "same path")
}

func TestRequestResponse(t *testing.T) {
	service := func(name, more string) string {
		return twoWay(webPort(name, "WCF-BasicHttp", "https://erp.example/S.svc", "", fromIn, more))
	}
	in := twoWay(webLocation("in", "WCF-BasicHttp", "/S.svc", basicLogin, ""))
	f := importFlow(t, nil, in, service("out", xmlReceive))
	f.lacks("in", "")
	f.lacks("out", "")
	if got := f.ReceiveLocations["in"].ReplyFrom; got != "out" {
		t.Errorf("reply_from is %q", got)
	}
	for want, parts := range map[string][]string{
		"no imported solicit-response port": {in, sendPort("out", fromIn, "")},
		"several solicit-response ports":    {in, service("a", ""), service("b", "")},
		"its replies have maps":             {twoWay(webLocation("in", "WCF-BasicHttp", "/S.svc", basicLogin, `<OutboundTransforms><Transform/></OutboundTransforms>`)), service("out", "")},
	} {
		importFlow(t, nil, parts...).lacks("in", want)
	}
}

func TestSolicitResponse(t *testing.T) {
	const fromOut = "BTS.SPName == out"
	in, store := receivePort("in", "", ""), sendPort("store", fromOut, "")
	out := func(more string) string {
		return twoWay(webPort("out", "HTTP", "https://erp.example", "", fromIn, more))
	}
	f := importFlow(t, nil, in, out(xmlReceive), store, sendPort("acks", fromOut+" && BTS.AckType == NACK", ""))
	for _, name := range []string{"in", "out", "store"} {
		f.lacks(name, "")
	}
	f.routes("in", "out")
	if got := fmt.Sprint(f.SendPorts["out"].ResponseTo); got != "[store]" {
		t.Errorf("response_to is %s", got)
	}
	for want, parts := range map[string][]string{
		"only some responses":              {out(""), sendPort("store", fromOut+" && BTS.MessageType == a", "")},
		"needs its stylesheet":             {out(`<InboundTransforms><Transform/></InboundTransforms>`), store},
		"components of pipeline Acme.Json": {out(`<ReceivePipeline Name="Acme.Json"/>`), store},
		"which was skipped":                {out(""), withAdapter(store, "SAP")},
		"go to incomplete send port":       {out(""), sendPort("store", fromOut, `<TransmitPipeline Name="Acme.Sign"/>`)},
		"forms no cycle":                   {twoWay(webPort("out", "HTTP", "https://erp.example", "", fromIn+" || "+fromOut, ""))},
		"responses of its backup":          {out(backupToDisk), store},
	} {
		f := importFlow(t, nil, append(parts, in)...)
		f.lacks("out", want)
		f.lacks("in", "incomplete send ports")
	}
}
