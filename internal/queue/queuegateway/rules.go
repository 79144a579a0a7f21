package queuegateway

import (
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
)

// An inbox has a random name that only its client knows. A subscription must spell that name out,
// so that it cannot match the inbox of another client.
var (
	inbox        = regexp.MustCompile(`^_INBOX(\.[\w-]+)+$`)
	inboxPattern = regexp.MustCompile(`^_INBOX\.[\w-]+(\.([\w-]+|\*))*(\.>)?$`)
)

// An acknowledgment is $JS.ACK.STREAM.CONSUMER and five numbers. Its newer form has a domain and an
// account before the stream.
var ackSubject = regexp.MustCompile(`^\$JS\.ACK\.(?:[\w-]+\.[\w-]+\.)?([\w-]+)\.` + queuestore.AppReader + `(?:\.\d+){5}$`)

// target is the queue that a publish refers to, and whether it refers to the queue's reader.
type target struct {
	queue  string
	reader bool
}

// mayPublish returns the target of a subject, and whether the rights allow a publish to it.
func mayPublish(rights map[string]queuestore.Right, subject string) (target, bool) {
	if queue, ok := strings.CutPrefix(subject, queuestore.SubjectPrefix); ok {
		return target{queue: queue}, rights[queue].Put
	}
	if queue, ok := strings.CutPrefix(subject, "$JS.API.STREAM.INFO."); ok {
		return target{queue: queue}, rights[queue].Put || rights[queue].Get
	}
	for _, prefix := range []string{"$JS.API.CONSUMER.MSG.NEXT.", "$JS.API.CONSUMER.INFO."} {
		if rest, ok := strings.CutPrefix(subject, prefix); ok {
			queue, reader, _ := strings.Cut(rest, ".")
			return target{queue, true}, reader == queuestore.AppReader && rights[queue].Get
		}
	}
	if match := ackSubject.FindStringSubmatch(subject); match != nil {
		return target{}, rights[match[1]].Get
	}
	return target{}, subject == "$JS.API.INFO" // some clients check with it that JetStream is enabled
}

// controlsServer reports whether headers contain an instruction to the server other than a message ID
// or a precondition. Some instructions, such as Nats-Trace-Dest, make it publish to other subjects.
func controlsServer(header []byte) bool {
	for line := range strings.Lines(strings.ToLower(string(header))) {
		name, _, _ := strings.Cut(line, ":")
		if strings.HasPrefix(strings.TrimSpace(name), "nats-") && name != "nats-msg-id" && !strings.HasPrefix(name, "nats-expected-") {
			return true
		}
	}
	return false
}
