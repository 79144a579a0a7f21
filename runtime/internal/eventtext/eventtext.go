// Package eventtext decodes the facts that the ledger stores only in the text of an event: its
// endpoint, its message, and the copy that a resend has made.
//
// Replicas of different releases must store identical events, so the parts of a text that this package
// reads are a storage format, and cannot be reworded.
package eventtext

import (
	"regexp"
	"strings"
)

// CopyPrefix precedes the copy's ID in the event and the history of a resend.
const CopyPrefix = "as message "

// Subject is the object that an event's text starts with. Every field may be empty.
type Subject struct {
	// Kind is location, port, counter, host or node.
	Kind, Name string
	// Message is the ID of a message of that object.
	Message string
}

// unlabeled has the kind of object for each kind of event whose text starts with a bare name.
var unlabeled = map[string]string{
	"location-started": "location", "location-stopped": "location", "location-polled": "location",
	"location-released": "location", "position-set": "location",
	"port-started": "port", "port-stopped": "port", "port-acknowledged": "port", "batch-closed": "port",
	"counter-set": "counter", "counter-released": "counter", "counter-forgotten": "counter",
}

var (
	bareName    = regexp.MustCompile(`^[^ ,:]+`)
	labeledName = regexp.MustCompile(`^(?:Message \S+ of )?(location|port|host|node) ([^ ,:]+)`)
	messageID   = regexp.MustCompile(`^(?:location \S+, message|Message) ([^ ,:]+)`)
)

// SubjectOf returns the subject of an event.
func SubjectOf(kind, text string) (s Subject) {
	if object := unlabeled[kind]; object != "" {
		return Subject{Kind: object, Name: bareName.FindString(text)}
	}
	if strings.HasPrefix(kind, "group-") { // the text is the cause, which may name another object
		return s
	}
	if found := labeledName.FindStringSubmatch(text); found != nil {
		s.Kind, s.Name = found[1], found[2]
	}
	if found := messageID.FindStringSubmatch(text); found != nil {
		s.Message = found[1]
	}
	return s
}

// CopyOf returns the ID of the message that a resend has created.
func CopyOf(text string) string {
	_, rest, _ := strings.Cut(text, CopyPrefix)
	id, _, _ := strings.Cut(rest, " ")
	return id
}

// IsDependencyMove reports whether a group left a node because a dependency had failed there.
func IsDependencyMove(from, text string) bool { return strings.HasPrefix(text, from+": dependency ") }
