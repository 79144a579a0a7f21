package amqp10

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// JMS requires property names to be Java identifiers. Clients cannot set or select by other names, and
// Qpid JMS hides them by default.

const (
	contextPrefix, jmsContextPrefix = "Fairlead-Context-", "Fairlead_Context_"
	kafkaKey, jmsKafkaKey           = "Kafka-Key", "Fairlead_Kafka_Key"
)

// jmsName matches the JMS forms of Fairlead's other properties, as far as an underscore stands for a hyphen.
var jmsName = regexp.MustCompile(`^Fairlead_(Property_|(Original|Dead_Letter)(_[A-Za-z]+)+$|Original_|(Id|Message_Id|Part_Name|Redelivered|Unreadable)$)`)

var (
	javaIdentifier = regexp.MustCompile(`^[\pL\p{Nl}\p{Sc}\p{Pc}][\pL\p{Nl}\p{Sc}\p{Pc}\p{Nd}\p{Mn}\p{Mc}]*$`)
	selectorWords  = []string{"NULL", "TRUE", "FALSE", "NOT", "AND", "OR", "BETWEEN", "LIKE", "IN", "IS", "ESCAPE"}
)

// IsJMSName reports whether JMS allows a property's name.
func IsJMSName(name string) bool {
	return javaIdentifier.MatchString(name) && !slices.Contains(selectorWords, name)
}

// toJMSName returns the JMS form of one of Fairlead's own names, and any other name unchanged.
func toJMSName(name string) string {
	if property, ok := strings.CutPrefix(name, contextPrefix); ok {
		return jmsContextPrefix + escapeProperty(property)
	}
	if name == kafkaKey {
		return jmsKafkaKey
	}
	if converted := strings.ReplaceAll(name, "-", "_"); fromJMSName(converted) == name {
		return converted
	}
	return name
}

// escapeProperty writes the dot after the namespace as an underscore, and other punctuation as $XX.
func escapeProperty(property string) string {
	var b strings.Builder
	inNamespace := true
	for _, c := range []byte(property) {
		switch {
		case c == '.' && inNamespace:
			b.WriteByte('_')
			inNamespace = false
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '_' && !inNamespace:
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "$%02X", c)
		}
	}
	return b.String()
}

// fromJMSName reverses toJMSName.
func fromJMSName(name string) string {
	if escaped, ok := strings.CutPrefix(name, jmsContextPrefix); ok {
		escaped = strings.Replace(escaped, "_", ".", 1)
		if property, err := url.PathUnescape(strings.ReplaceAll(escaped, "$", "%")); err == nil {
			return contextPrefix + property
		}
	}
	if name == jmsKafkaKey {
		return kafkaKey
	}
	own := jmsName.FindString(name)
	return strings.ReplaceAll(own, "_", "-") + name[len(own):]
}

// renameAll renames properties in place. If a name is there in both forms, the JMS form is dropped: an
// earlier release has forwarded it from a previous hop as an ordinary header.
func renameAll(properties map[string]any, convert func(string) string) {
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		converted := convert(name)
		_, taken := properties[converted]
		switch {
		case converted == name:
		case taken && strings.HasPrefix(name, "Fairlead_"):
			delete(properties, name)
		default:
			rename(properties, name, converted)
		}
	}
}
