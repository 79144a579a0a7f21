package bindings

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

// BizTalk's SOAP and SQL adapters converted between a message and its form on the wire. Here, steps
// do that: before the pipeline for what arrives, and after it for what leaves.

// beginLocation adds the steps that precede a location's pipeline.
func (b *stepBuilder) beginLocation() {
	b.readSQLOperations(b.c.schemas.pollingOperations)
	b.fromWire()
}

// finishPort adds the steps that follow a port's pipeline. Its backup, if any, shares them.
func (b *stepBuilder) finishPort(backup *port) {
	b.readSQLOperations(b.c.schemas.portOperations)
	b.toWire("wrap")
	switch {
	case backup == nil:
	case slices.Equal(b.wireFormat(), backup.wireFormat()):
		backup.sql = b.sql
	default:
		b.lacks("its transports need different SOAP envelopes or SQL operations; correct the last steps of the backup")
	}
}

// wireFormat is equal for ports that need the same steps.
func (e *endpoint) wireFormat() []string {
	if e.converterName() == "WCF-SQL" {
		return append(e.sqlActions(), "WCF-SQL")
	}
	return []string{e.soapVersion()}
}

// soapVersion returns "" unless the endpoint uses SOAP.
func (e *endpoint) soapVersion() string {
	return map[string]string{basicHTTP: "1.1", wsHTTP: "1.2"}[e.converterName()]
}

func (b *stepBuilder) readSQLOperations(read func(*endpoint) (*sqlOperations, error)) {
	if b.converterName() != "WCF-SQL" {
		return
	}
	operations, err := read(b.endpoint)
	if err != nil {
		b.blockSteps(causeSetting.like("WCF-SQL "+err.Error()), b.at, "cannot keep BizTalk's XML: %v", err)
		return
	}
	b.sql = operations
	b.warn("its SQL was generated without a SQL Server; compare a few messages with BizTalk's, including NULLs and dates")
}

// fromWire adds the steps for a location's requests or a port's responses.
func (b *stepBuilder) fromWire() {
	if b.sql == nil && b.soapVersion() == "" {
		return
	}
	place := b.bodyPlace("InboundBodyLocation")
	switch {
	case b.sql != nil:
		b.sqlResultSteps(b.sql)
		b.types = b.c.schemas.resultTypes(b.sql)
	case place == "useenvelope":
		return
	default:
		b.add(step("soap", mapping("action", "unwrap", "version", b.soapVersion(), "allow_empty", true)))
	}
	whole := place == "usebodyelement" || place == "usebodypath" && b.selectsWholeBody()
	if !whole {
		b.unfinished(b.at, "it did not take its messages from the whole body (InboundBodyLocation); replace the placeholder with an xslt step that selects the same content")
		b.add(stepToSupply("the body path"))
		b.types = nil
	}
}

// arriving narrows a disassembler's types to those that the endpoint's SQL can return.
func (b *stepBuilder) arriving(accepted roots) roots {
	returned := accepted.where(func(r *biztalk.Root) bool { return slices.Contains(b.types, r) })
	if b.sql == nil || b.changesContent || len(returned) == 0 {
		return accepted
	}
	return returned
}

// toWire adds the steps for a port's requests or a location's replies.
func (b *stepBuilder) toWire(soapAction string) {
	if b.sql == nil && b.soapVersion() == "" {
		return
	}
	if b.bodyPlace("OutboundBodyLocation") != "usebodyelement" {
		b.unfinished(b.at, "it put its messages into an XML template (OutboundBodyLocation); replace the placeholder with an xslt step that does the same")
		b.add(stepToSupply("the XML template"))
	}
	if b.sql != nil {
		b.sqlRequestSteps(b.sql)
		return
	}
	b.add(step("soap", mapping("action", soapAction, "version", b.soapVersion(), "allow_empty", true)))
}

func (e *endpoint) bodyPlace(setting string) string {
	return strings.ToLower(cmp.Or(e.props.text(setting), "UseBodyElement"))
}
