package mq

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
)

// recordOf returns the record that a received message is a version of, or "". If the broker names none, the
// message keeps the record that it had before a port sent it here, which its restored properties show.
func recordOf(m *Message, context map[string]string) string {
	own := cmp.Or(m.Record, m.GroupID)
	inPartition := m.Place != "" // only a key keeps versions together, and a port may have split the message
	if own != "" || inPartition {
		return own
	}
	original := originalRecord(context)
	isPart := context[receivedAs[itemcontext.Part]] != "" // parts do not replace each other
	if original == "" || isPart {
		return ""
	}
	// Neither does a response or a failure replace its message.
	return original + "\n" + context[receivedAs[itemcontext.ResponsePort]] + "\n" + context[receivedAs[itemcontext.ErrorPort]]
}

// keyProperties name the records of Kafka, AMQP 1.0, http, http-poll and sql locations.
var keyProperties = []string{itemcontext.KafkaKey, propPrefix + "group_id", "http.record", "http.key", "sql.record"}

func originalRecord(context map[string]string) string {
	for _, property := range keyProperties {
		if key := context[property]; key != "" {
			return property + "=" + key
		}
	}
	// A path alone is not enough, because unrelated requests share theirs.
	var file string
	for property, directory := range context {
		if adapter, ok := strings.CutSuffix(property, ".directory"); ok && adapter != "custom" && context[adapter+".path"] != "" {
			file = max(file, adapter+"="+directory+"\n"+context[adapter+".path"])
		}
	}
	return file
}
