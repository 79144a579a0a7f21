package mq

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/sdk"
)

// IsReply reports whether a message goes to its reply-to address instead of the sink's target.
func (s *Sink) IsReply(m *sdk.Message) bool {
	return len(s.cfg.ReplyAddresses) > 0 && replyAddress(m) != ""
}

func replyAddress(m *sdk.Message) string {
	return cmp.Or(m.Context[propReplyTo], m.Context[itemcontext.SpringReplyTopic])
}

// replyTarget returns where a reply goes. The requester chooses that, so it must be on the user's list.
func replyTarget(m *sdk.Message, allowed patterns) (to Target, err error) {
	address := replyAddress(m)
	if !allowed.allow(address) && !allowed.allow(strings.TrimPrefix(address, "queue://")) {
		return to, fmt.Errorf("the reply-to address %.200q matches none of the port's reply_addresses; add it there if the requester may use it", address)
	}
	kind := m.Context[itemcontext.JMSReplyKind]
	to = Target{Queue: address, Topic: kind == "1" || kind == "3", Reply: true}
	if exchange, key, ok := strings.Cut(address, "/"); ok && allowed.allowExchange(exchange, key) {
		to.Exchange, to.RoutingKey = exchange, key
	}
	if text := m.Context[itemcontext.SpringReplyPartition]; text != "" && address == m.Context[itemcontext.SpringReplyTopic] {
		to.HasPartition = true
		to.Partition, err = parsePartition(text, m.Context[typeProperty(itemcontext.SpringReplyPartition)])
	}
	return to, err
}

// parsePartition reads Spring's four bytes, or decimal digits.
func parsePartition(text, valueType string) (int32, error) {
	if raw, ok := Typed(text, valueType).([]byte); ok {
		text = string(raw)
	}
	if n, err := strconv.ParseInt(text, 10, 32); err == nil {
		return int32(n), nil
	}
	if len(text) != 4 {
		return 0, fmt.Errorf("the header kafka_replyPartition is %.20q; the requester must send a partition number", text)
	}
	return int32(binary.BigEndian.Uint32([]byte(text))), nil
}

// requestProperties are not true of a reply.
var requestProperties = append([]string{
	propReplyTo, propReplyToGroupID, itemcontext.JMSReplyKind, itemcontext.SpringReplyTopic, itemcontext.SpringReplyPartition,
	propPrefix + "to", propExpiresAt, propPrefix + "type", propPrefix + "subject",
}, classProperties...)

// answerRequest turns a request's properties into those of its reply. Requesters match a reply by
// their correlation ID or, if they set none, by their message ID.
func (d *draft) answerRequest() {
	request := d.origin.Context
	if request[propCorrelationID] == "" && request[propMessageID] != "" {
		d.setTyped(propCorrelationID, request[propMessageID], request[propMessageIDType])
	}
	if group := request[propReplyToGroupID]; group != "" {
		d.set(propPrefix+"group_id", group)
	}
	for _, property := range requestProperties {
		d.remove(property)
	}
}
