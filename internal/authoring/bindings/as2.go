package bindings

import (
	"slices"
	"time"
)

// as2Adapter stands for the HTTP adapter with an AS2 pipeline. BizTalk has no adapter for AS2.
const as2Adapter = "HTTP WITH AS2"

// markAS2 finds the endpoints that use AS2, once their pipelines are known.
func (x *Export) markAS2() {
	for _, l := range x.locations {
		l.markAS2(&l.pipeline)
	}
	for _, p := range x.ports {
		p.markAS2(&p.pipeline)
		if p.secondary != nil {
			p.secondary.markAS2(&p.pipeline)
		}
	}
}

func (e *endpoint) markAS2(p *pipeline) {
	isAS2 := func(c component) bool { return c.kind != nil && c.kind.as2 }
	if e.uses(plainHTTP) && slices.ContainsFunc(p.components, isAS2) {
		e.as2 = true
		e.twoWay = false // the response was the MDN, which the adapter handles
	}
}

// convertAS2Component adds no step, because the adapter does its work.
func convertAS2Component(b *stepBuilder, p *properties) {
	p.ignore(p.names...)
	if !b.as2 {
		b.needsFor(causeComponent.of("AS2"), "it has an AS2 pipeline without the HTTP adapter; replace it with an as2 endpoint")
	}
}

func receiveAS2(e *entry, _ *section) (string, time.Duration) {
	e.listen(false, e.address)
	partner := e.as2Agreement()
	e.settings.add("partners", []*section{partner}, "")
	e.note("its TLS was configured in IIS, which is not in the export; set tls if partners use https")
	e.props.ignore("uri", "ReturnCorrelationHandle", "ResponseContentType", "SuspendFailedRequests")
	return "as2", 0
}

func sendAS2(e *entry) string {
	e.httpConnection(e.url(e.address))
	partner := e.as2Agreement()
	e.settings.add("partner", partner, "")
	e.props.ignore("uri", "ContentType", "UserName", "Password", "ProxyUserName", "ProxyPassword")
	return "as2"
}

// as2Agreement writes placeholders for our side, and returns those for the partner.
func (e *entry) as2Agreement() *section {
	e.block(causeSetting.of("AS2 agreement"), e.at, "its AS2 agreements are not imported; set the AS2 names, and compare signing, encryption and MDNs with each agreement")
	e.set("id", "REPLACE-OURS")
	e.secret("identity", "as2-identity", "your AS2 key and certificate, as PEM or .pfx")
	return mapping("id", "REPLACE-PARTNER", "certificates", e.secretReference(e.name+"-partner", "AS2 certificate of the partner of "+e.of))
}
