package bindings

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// condition is a translated filter statement.
type condition struct {
	expression string // empty if there is no equivalent
	class      class  // the locations whose messages can match
	// promoted is the name under custom. that the user has to extract, if any.
	promoted string
	edi      string // the EDI format that the statement implies, if any
	note     string
	// messageType is the only type that can match, if any.
	messageType string
	// assigned means that the components file sets the property.
	assigned bool
}

func (c condition) fromPipeline() bool { return c.class == typedMessage || c.assigned }

const messageType = "xml.message_type"

// contextProperties maps the properties of BizTalk adapters to their Fairlead equivalents.
var contextProperties = map[string]string{
	"FTP.ReceivedFileName":  "ftp.name",
	"SFTP.ReceivedFileName": "sftp.name",
	"POP3.Subject":          "mail.subject",
	"POP3.From":             "mail.from",
	"POP3.To":               "mail.to",
}

// ediProperties lists the envelope values that the extract step sets under edi.
var ediProperties = strings.Fields(`isa05 isa06 isa07 isa08 isa12 isa13 isa15 gs01 gs02 gs03 gs06 gs08 st01 st02 st03
	unb1_1 unb2_1 unb2_2 unb3_1 unb3_2 unb5 unb7 unb11 ung1 ung2_1 ung3_1 ung5 unh1 unh2_1 unh2_2 unh2_3 unh2_4 unh2_5`)

// adapterNamespaces are the namespaces of properties that only one adapter sets.
var adapterNamespaces = strings.Fields("FILE FTP SFTP POP3 SMTP MSMQ MSMQT HTTP SOAP WCF SQL WSS MQSeries SBMessaging AzureBlobStorage")

// systemNamespaces are the other namespaces whose properties do not come from a user's schema.
var systemNamespaces = strings.Fields("BTS Microsoft MIME EdiIntAS XMLNORM BTF2 LEGACY MessageTracking")

// notFromLocations lists properties that only orchestrations and send ports set.
var notFromLocations = strings.Fields(`BTS.SPName BTS.SPID BTS.AckType BTS.AckID BTS.AckOwnerID
	BTS.AckSendPortName BTS.AckSendPortID BTS.AckReceivePortName BTS.AckFailureCode`)

// condition translates a statement. With asEDI, the message type of an EDI schema is compared with
// the envelope instead of the XML root.
func (r *routing) condition(s statement, asEDI bool) condition {
	namespace, name, _ := strings.Cut(s.property, ".")
	switch {
	case asEDI && isEDIType(s):
		return ediTypeCondition(s.value)
	case s.property == "BTS.MessageType" && s.op == "==":
		return condition{class: typedMessage, expression: hasType(s.value), messageType: s.value}
	case r.promoted.isDefined(s.property):
	case s.property == "BTS.MessageType":
		return condition{class: typedMessage, expression: compare(quote(messageType), s)}
	case s.property == "BTS.Operation" && s.op == "==":
		return condition{class: operationClass(s.value)}
	case s.property == "BTS.Operation":
		return condition{class: anyOperation}
	case slices.Contains(notFromLocations, s.property):
		return condition{class: noLocation}
	case namespace == "EDI":
		return ediCondition(strings.ToLower(name), s)
	case slices.Contains(adapterNamespaces, namespace):
		return adapterCondition(namespace, s)
	case slices.Contains(systemNamespaces, namespace), name == "":
		return condition{}
	}
	return r.promoted.condition(s)
}

// quote returns a CEL string. It escapes ? and |, because validation would no longer recognize that
// a route is limited to one location.
func quote(text string) string {
	return strings.NewReplacer("?", `\u003f`, "|", `\u007c`).Replace(strconv.Quote(text))
}

// compare compares a property as text. key is a CEL expression. Like BizTalk, a route matches no
// comparison with a missing property, not even !=.
func compare(key string, s statement) string {
	switch s.op {
	case "?":
		return ""
	case "exists":
		return key + " in context"
	}
	return fmt.Sprintf("context[%s] %s %s", key, s.op, quote(s.value))
}

func adapterCondition(namespace string, s statement) condition {
	c := condition{class: adapterClass(namespace)}
	if s.op != "==" && s.op != "!=" && s.op != "exists" {
		return c
	}
	if at := strings.LastIndexAny(s.value, `/\`); at >= 0 && strings.HasSuffix(s.property, ".ReceivedFileName") {
		c.note = fmt.Sprintf("the route compares only the file name of %s, not its directory", shortened(s.value))
		s.value = s.value[at+1:]
	}
	if name := contextProperties[s.property]; name != "" {
		c.expression = compare(quote(name), s)
	} else if s.property == "FILE.ReceivedFileName" {
		c.expression = `adapter in ["file", "smb"] && ` + compare(`adapter + ".name"`, s)
	}
	return c
}

// The message types of EDI schemas end in names such as X12_00401_850 and EFACT_D96A_ORDERS.
var (
	x12Type     = regexp.MustCompile(`#X12_(\d{5})_(\d{3})$`)
	edifactType = regexp.MustCompile(`#EFACT_([A-Z])(\d\d[A-Z])_([A-Z]{6})$`)
)

func isEDIType(s statement) bool {
	return s.property == "BTS.MessageType" && s.op == "==" && (x12Type.MatchString(s.value) || edifactType.MatchString(s.value))
}

func ediTypeCondition(schema string) condition {
	c := condition{class: ediMessage}
	if found := x12Type.FindStringSubmatch(schema); found != nil {
		c.edi, c.expression = "x12", fmt.Sprintf(`context["edi.st01"] == %q && context["edi.gs08"].startsWith(%q)`, found[2], found[1])
	} else if found := edifactType.FindStringSubmatch(schema); found != nil {
		c.edi, c.expression = "edifact", fmt.Sprintf(`context["edi.unh2_1"] == %q && context["edi.unh2_2"] == %q && context["edi.unh2_3"] == %q`, found[3], found[1], found[2])
	}
	return c
}

func ediCondition(name string, s statement) condition {
	c := condition{class: ediMessage, edi: "x12"}
	if strings.HasPrefix(name, "un") {
		c.edi = "edifact"
	}
	if slices.Contains(ediProperties, name) {
		c.expression = compare(quote("edi."+name), s)
	}
	return c
}
