// Package eventtext recovers the facts of events and history steps from release 0.6.0 or earlier, which
// stored them only as text. Later records have fields, and their text is not parsed.
//
// The wording that this package reads must stay while nodes of those releases can be in a cluster.
package eventtext

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// CopyPrefix precedes the copy's ID in the event and the history of a resend.
const CopyPrefix = "as message "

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

// SubjectOf returns the subject of an event. The caller must not modify it.
func SubjectOf(e *pb.Event) *pb.Subject {
	if e.GetSubject() != nil {
		return e.GetSubject()
	}
	text := e.GetText()
	if object := unlabeled[e.GetKind()]; object != "" {
		return &pb.Subject{Kind: object, Name: bareName.FindString(text)}
	}
	if strings.HasPrefix(e.GetKind(), "group-") { // the text is the cause, which may name another object
		return &pb.Subject{DependencyFailed: strings.HasPrefix(text, e.GetFrom()+": dependency ")}
	}
	s := &pb.Subject{}
	if found := labeledName.FindStringSubmatch(text); found != nil {
		s.Kind, s.Name = found[1], found[2]
	}
	if found := messageID.FindStringSubmatch(text); found != nil {
		s.Message = found[1]
	}
	if e.GetKind() == "message-resent" {
		s.Copy = CopyOf(text)
	}
	return s
}

// CopyOf returns the ID of the message that a resend has created.
func CopyOf(text string) string {
	_, rest, _ := strings.Cut(text, CopyPrefix)
	id, _, _ := strings.Cut(rest, " ")
	return id
}

// CountsOf returns the counts of a processing step, or nil.
func CountsOf(text string) *apitypes.StepCounts {
	var c apitypes.StepCounts
	c.Step, text, _ = strings.Cut(text, ": ")
	n, _ := fmt.Sscanf(text, "%s in %d, out %d, skipped %d, failed parts %d", &c.Unit, &c.In, &c.Out, &c.Skipped, &c.FailedParts)
	if n < 4 { // the last number is optional
		return nil
	}
	return &c
}
