package adapter

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/amqp10"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// composing holds the properties with which a port composes its messages.
type composing struct {
	Key            sdk.Template            `json:"key,omitzero" jsonschema_description:"Template for each message's key, such as {{custom.customer}}: the record key on Kafka, and the group ID (JMSXGroupID) on other brokers. Default: the key that the message came with."`
	SetHeaders     map[string]sdk.Template `json:"set_headers,omitempty" jsonschema_description:"Headers or JMS properties to set, by name. Each value is a template."`
	HeaderTypes    map[string]headerType   `json:"header_types,omitempty" jsonschema_description:"Types of the values in set_headers, by name: string, bool, int32, int64 or float64. Only AMQP headers have types. Default: string, or the type of the header that a lone placeholder names."`
	Properties     *standardProperties     `json:"properties,omitempty" jsonschema_description:"Standard message properties to set. Each value is a template."`
	Body           string                  `json:"body,omitempty" jsonschema:"enum=text,enum=bytes" jsonschema_description:"Send every body as text (a JMS TextMessage) or as bytes (a BytesMessage). With text, content that is not UTF-8 is suspended. Default: the kind that the message came with, or else bytes."`
	ReplyAddresses []string                `json:"reply_addresses,omitempty" jsonschema_description:"Send each message to its request's reply-to address, which must match one of these patterns; * matches any text, and EXCHANGE/KEY allows a RabbitMQ exchange. A message without that address goes to the port's queue or topic. AMQP and Kafka only."`
}

type standardProperties struct {
	CorrelationID   sdk.Template   `json:"correlation_id,omitzero" jsonschema_description:"Correlation ID."`
	ReplyTo         sdk.Template   `json:"reply_to,omitzero" jsonschema_description:"Address for replies."`
	Type            sdk.Template   `json:"type,omitzero" jsonschema_description:"Message type, or JMSType."`
	Subject         sdk.Template   `json:"subject,omitzero" jsonschema_description:"AMQP 1.0 subject, which JMS applications read as JMSType. Default: type."`
	ContentType     sdk.Template   `json:"content_type,omitzero" jsonschema_description:"Media type of the body."`
	ContentEncoding sdk.Template   `json:"content_encoding,omitzero" jsonschema_description:"Encoding of the body, such as gzip."`
	AppID           sdk.Template   `json:"app_id,omitzero" jsonschema_description:"Name of the sending application."`
	Priority        numberTemplate `json:"priority,omitzero" jsonschema_description:"Priority, from 0 to 255. JMS uses 0 to 9."`
	TimeToLive      sdk.Template   `json:"time_to_live,omitzero" jsonschema_description:"Duration, such as 30m, after which an AMQP broker discards the message. Kafka, JetStream and embedded queues only carry the value in a header."`
}

// numberTemplate is a template that may also be written as a number.
type numberTemplate struct{ sdk.Template }

// UnmarshalJSON implements json.Unmarshaler.
func (t *numberTemplate) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, new(int)) == nil {
		return t.UnmarshalText(data)
	}
	return json.Unmarshal(data, &t.Template)
}

// JSONSchema allows both forms.
func (numberTemplate) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{OneOf: []*jsonschema.Schema{{Type: "integer"}, {Type: "string"}}, Examples: []any{"{{custom.priority}}"}}
}

type headerType string

// JSONSchema lists the types.
func (headerType) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Type: "string", Enum: []any{"string", "bool", "int32", "int64", "float64"}}
}

// ownSettings maps the lowercase names of headers that stand for something else to the setting for it.
var ownSettings = map[string]string{
	"kafka-key": "key", "jmsxgroupid": "key",
	"content-type":   "properties.content_type",
	"correlation-id": "properties.correlation_id", "jmscorrelationid": "properties.correlation_id",
	"reply-to": "properties.reply_to", "jmsreplyto": "properties.reply_to",
	"jmstype": "properties.type", "jmspriority": "properties.priority",
}

// sinkConfig returns the settings that all drivers share.
func (p *sendProperties) sinkConfig(to mq.Target) mq.SinkConfig {
	destinations, _ := p.destinations() // validated
	to.Templated = destinations != nil
	if to.Templated && destinations.Topics {
		to.Queue = ""
	}
	return mq.SinkConfig{
		To: to, Address: p.address(), Takes: p.selected().includes, Timeout: p.Timeout.D(),
		Composition: p.composition(), ReplyAddresses: p.ReplyAddresses, Broker: p.Broker,
		Destinations: destinations, OmitsCredential: p.omitsCredential,
	}
}

func (p *sendProperties) omitsCredential(property string) bool {
	selected := p.selected()
	return selected.includes(property) && !slices.Contains(selected, property)
}

func (p *sendProperties) composition() mq.Composition {
	var c mq.Composition
	add := func(setting, property string, t sdk.Template) {
		if t.String() != "" {
			c.Values = append(c.Values, mq.Value{Setting: setting, Property: "queue." + property, Template: t})
		}
	}
	add("group_id", "group_id", p.GroupID)
	if driverOf(p.Broker) == driver(kafkaDriver{}) {
		add("key", "header.Kafka-Key", p.Key)
	} else {
		add("key", "group_id", p.Key)
	}
	if s := p.Properties; s != nil {
		if driverOf(p.Broker) == driver(amqp10Driver) {
			add("properties.type", "subject", s.Type)
		}
		templates := map[string]sdk.Template{
			"correlation_id": s.CorrelationID, "reply_to": s.ReplyTo, "type": s.Type, "subject": s.Subject, "app_id": s.AppID,
			"content_type": s.ContentType, "content_encoding": s.ContentEncoding, "priority": s.Priority.Template, "time_to_live": s.TimeToLive,
		}
		for _, name := range slices.Sorted(maps.Keys(templates)) {
			add("properties."+name, name, templates[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.SetHeaders)) {
		c.Values = append(c.Values, mq.Value{
			Setting: "set_headers." + name, Property: "queue.header." + name, Template: p.SetHeaders[name], Type: string(p.HeaderTypes[name]),
		})
	}
	switch p.Body {
	case "text":
		c.Body = new(mq.BodyText)
	case "bytes":
		c.Body = new(mq.BodyBytes)
	}
	return c
}

func (p *sendProperties) compositionProblems() []error {
	var errs []error
	for _, v := range p.composition().Values {
		if err := v.Check(v.Template.String()); err != nil && !v.Template.Varies() {
			errs = append(errs, sdk.PropertyErrorf(v.Setting, "%v", err))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.SetHeaders)) {
		switch setting := ownSettings[strings.ToLower(name)]; {
		case setting != "":
			errs = append(errs, sdk.PropertyErrorf("set_headers."+name, "is not an ordinary header; set %s instead", setting))
		case name == "" || mq.IsReservedHeader(name) || strings.EqualFold(name, "message-id"):
			errs = append(errs, sdk.PropertyErrorf("set_headers."+name, "is reserved for Fairlead or the broker; use another name"))
		case name == mq.HeaderArtemisID && !p.SetHeaders[name].Varies():
			errs = append(errs, sdk.PropertyErrorf("set_headers."+name, "is the same for all messages, so Artemis would keep only the first; set deduplicate: true instead"))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.HeaderTypes)) {
		if _, ok := p.SetHeaders[name]; !ok {
			errs = append(errs, sdk.PropertyErrorf("header_types."+name, "is not in set_headers; add it there, or remove it"))
		}
	}
	if p.Key.String() != "" && p.GroupID.String() != "" {
		errs = append(errs, sdk.PropertyErrorf("key", "sets the same field as group_id; remove one of them"))
	}
	if len(p.ReplyAddresses) == 0 {
		return errs
	}
	switch driverOf(p.Broker).(type) {
	case jetStream, embedded:
		errs = append(errs, sdk.PropertyErrorf("reply_addresses", "is not supported by %s, which stores no reply-to addresses; remove it", schemeText(schemeOf(p.Broker))))
	}
	if p.Split != nil {
		errs = append(errs, sdk.PropertyErrorf("reply_addresses", "cannot be combined with split; use the split step instead"))
	}
	return errs
}

// headerNameWarnings reports the headers that JMS clients cannot see. They are not errors, because
// other AMQP 1.0 clients read any name.
func (p *sendProperties) headerNameWarnings() (warnings []error) {
	if driverOf(p.Broker) != driver(amqp10Driver) || os.Getenv(checkwarning.Env) == "" {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(p.SetHeaders)) {
		if !amqp10.IsJMSName(name) {
			warnings = append(warnings, sdk.PropertyErrorf("set_headers."+name, "%sis not a valid JMS property name, so Qpid JMS clients do not see it; "+
				"if a consumer uses JMS, choose a Java identifier such as order_id, or set jms.validatePropertyNames=false in that client", checkwarning.Prefix))
		}
	}
	return warnings
}

// timeToLiveWarning reports a time to live that the broker ignores. It is not an error, because the
// value travels in a header, and a later AMQP port applies it.
func (p *sendProperties) timeToLiveWarning() error {
	_, amqp := driverOf(p.Broker).(*amqpDriver)
	if amqp || p.Properties == nil || p.Properties.TimeToLive.String() == "" || os.Getenv(checkwarning.Env) == "" {
		return nil
	}
	return sdk.PropertyErrorf("properties.time_to_live", "%smessages do not expire on this broker, which only carries the value in a header; "+
		"remove it, unless a consumer or a later AMQP port uses it", checkwarning.Prefix)
}
