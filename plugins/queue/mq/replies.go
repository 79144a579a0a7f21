package mq

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// propReplyKind is 1 or 3 if a JMS request's reply-to address is a topic or a temporary topic.
	propReplyKind = propAnnotation + "x-opt-jms-reply-to"
	// propSpringReplyTo is the reply-to address of Spring for Apache Kafka.
	propSpringReplyTo = propHeader + "kafka_replyTopic"
	// maxIdleReplies limits the connections that stay open for further replies.
	maxIdleReplies = 8
)

// compoundAddress matches the syntax with which one address names further destinations on ActiveMQ.
var compoundAddress = regexp.MustCompile(`[,?*>#]|::`)

// replies sends messages to the reply-to addresses of their requests.
type replies struct {
	broker   Broker
	timeout  time.Duration
	patterns []string
	matcher  *regexp.Regexp

	mu   sync.Mutex
	open []*replyPublisher // least recently used first
}

type replyPublisher struct {
	*publisher
	users int
}

func newReplies(b Broker, patterns []string, timeout time.Duration) *replies {
	var alternatives []string
	for _, pattern := range patterns {
		alternatives = append(alternatives, strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*"))
	}
	matcher := regexp.MustCompile("^(?:" + strings.Join(alternatives, "|") + ")$")
	return &replies{broker: b, timeout: timeout, patterns: patterns, matcher: matcher}
}

// IsReply reports whether a message goes to its reply-to address instead of the sink's target.
func (s *Sink) IsReply(m *sdk.Message) bool {
	return len(s.cfg.ReplyAddresses) > 0 && replyAddress(m) != ""
}

func replyAddress(m *sdk.Message) string {
	return cmp.Or(m.Context[propReplyTo], m.Context[propSpringReplyTo])
}

// target returns where a reply goes. The requester chooses that, so it must be on the user's list.
func (r *replies) target(m *sdk.Message) (Target, error) {
	address := replyAddress(m)
	if !r.allows(address) && !r.allows(strings.TrimPrefix(address, "queue://")) {
		return Target{}, sdk.Permanent(fmt.Errorf("the reply-to address %.200q matches none of the port's reply_addresses; add it there if the requester may use it", address))
	}
	kind := m.Context[propReplyKind]
	return Target{Queue: address, Topic: kind == "1" || kind == "3", Reply: true}, nil
}

func (r *replies) allows(address string) bool {
	if compoundAddress.MatchString(address) {
		return slices.Contains(r.patterns, address) && !strings.Contains(address, "*")
	}
	return r.matcher.MatchString(address)
}

// acquire returns the publisher for a target. The caller must release it.
func (r *replies) acquire(to Target) *replyPublisher {
	r.mu.Lock()
	defer r.mu.Unlock()
	var p *replyPublisher
	if i := slices.IndexFunc(r.open, func(other *replyPublisher) bool { return other.to == to }); i >= 0 {
		p = r.open[i]
		r.open = slices.Delete(r.open, i, i+1)
	} else {
		p = &replyPublisher{publisher: newPublisher(r.broker, to, r.timeout)}
	}
	p.users++
	r.open = append(r.open, p)
	return p
}

func (r *replies) release(p *replyPublisher) {
	var surplus *replyPublisher
	r.mu.Lock()
	p.users--
	oldestIdle := slices.IndexFunc(r.open, func(other *replyPublisher) bool { return other.users == 0 })
	if len(r.open) > maxIdleReplies && oldestIdle >= 0 {
		surplus = r.open[oldestIdle]
		r.open = slices.Delete(r.open, oldestIdle, oldestIdle+1)
	}
	r.mu.Unlock()
	if surplus != nil {
		surplus.close()
	}
}

// close is called after the last send.
func (r *replies) close() {
	var wg sync.WaitGroup
	for _, p := range r.open {
		wg.Go(p.close)
	}
	wg.Wait()
}

// requestProperties are not true of a reply. Spring's converters choose a class by the last two.
var requestProperties = []string{
	propReplyTo, propReplyKind, propReplyToGroupID, propSpringReplyTo, propPrefix + "to", propExpiresAt,
	propPrefix + "type", propPrefix + "subject", propHeader + "_type", propHeader + "__TypeId__",
}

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

// Refused classifies the error for a target that the broker does not have, or denies to the user. A
// port waits for its own target. A reply-to address concerns one message, and may be gone for good.
func (t Target) Refused(err error) error {
	if t.Reply {
		return sdk.Permanent(fmt.Errorf("the broker refused the reply-to address; if the requester has disconnected, discard this reply: %w", err))
	}
	return sdk.Disconnected(err)
}
