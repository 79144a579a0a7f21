package itemcontext

import "github.com/fairlead-io/fairlead/internal/contract/credential"

// Parts of a broker message's address that arrive as headers or annotations.
const (
	KafkaKey = credential.KafkaKey
	// KafkaCorrelation is set only if queue.correlation_id cannot represent the header, as for binary IDs.
	KafkaCorrelation = "queue.header.correlation-id"

	// Spring for Apache Kafka sets these on a request.
	SpringReplyTopic     = "queue.header.kafka_replyTopic"
	SpringReplyPartition = "queue.header.kafka_replyPartition"
	springCorrelation    = "queue.header.kafka_correlationId"

	// JMSReplyKind is 1 or 3 if the reply-to address is a topic or a temporary topic.
	JMSReplyKind = "queue.annotation.x-opt-jms-reply-to"
)

// IsAddress reports whether a property is part of a broker message's key, reply address or correlation.
// Rules for headers do not apply to these.
func IsAddress(name string) bool {
	switch name {
	case KafkaKey, "queue.group_id",
		"queue.reply_to", "queue.reply_to_group_id", JMSReplyKind, SpringReplyTopic, SpringReplyPartition,
		"queue.correlation_id", KafkaCorrelation, springCorrelation:
		return true
	}
	return false
}
