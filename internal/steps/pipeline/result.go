package pipeline

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Options configure one run of a chain.
type Options struct {
	// Dir is a directory for this run alone. It is created if needed. The caller removes it when it
	// no longer uses the result, and also after an error.
	Dir string
	// MaxBytes limits the output of each step.
	MaxBytes int64
	// SkipBadParts means that a part that fails becomes an outcome. Otherwise it fails the message.
	SkipBadParts bool
	// RefuseSplit fails a message that the steps have split. A send port has one outcome per message.
	RefuseSplit bool
	// Request is set for response steps. It is the body of the message that was answered.
	Request *adapterpb.Part
	// Observer may be nil.
	Observer Observer
}

// Observer follows a run.
type Observer interface {
	// AfterStep gets the result so far, which is valid only during the call.
	AfterStep(*Result) error
}

// Failure describes why a message, or one part of it, has failed.
type Failure struct {
	// Step is the step's number and name, such as "step 2 (split)".
	Step string
	// Number is the step's number, from 1, or 0 if the failure is not that of one step.
	Number int
	// Position is where in the message the problem is. It may be empty. It combines Part, the position
	// of the failed part, and Within, the position in that part or in the whole message.
	Position, Part, Within string
	Reason                 string
	// Input is the message or part that the step failed on. It is set only with Options.Observer.
	Input *adapterpb.Message
	// Properties are those that earlier steps had set on the message, or on the part that has failed it.
	Properties map[string]string
	// Unexamined means that they may not describe the content, unlike those of a message that has passed the steps.
	Unexamined bool

	rewrittenBy int // as in run
}

// Error returns the reason for a suspension. The ledger recognizes a failed step by this format.
func (f *Failure) Error() string {
	if f.Position == "" {
		return f.Step + ": " + f.Reason
	}
	position := f.Position
	if f.rewrittenBy > 0 {
		position += " in the output of step " + strconv.Itoa(f.rewrittenBy)
	}
	return f.Step + ": " + position + ": " + f.Reason
}

// At sets the failure's position, and returns f.
func (f *Failure) At(part, within string) *Failure {
	f.Part, f.Within = part, within
	f.Position = part + within
	if part != "" && within != "" {
		f.Position = part + " (" + within + " of the part)"
	}
	return f
}

// CounterFailure returns the failure of a message that cannot get a number before a port's steps.
func CounterFailure(counter string, err error) *Failure {
	return &Failure{Step: "counter " + appname.Local(counter), Reason: err.Error()}
}

func (s *openStep) failure(reason string) *Failure {
	return &Failure{Step: s.label(), Number: s.number, Reason: reason}
}

// Result is the output of a chain for one message.
type Result struct {
	// Split means that a step has split the message, even if into a single part.
	Split bool
	// Count is the number of outcomes. It is 1 unless Split is set.
	Count int
	// Digest identifies how the message was split. Two runs with the same digest have the same
	// parts in the same order, whatever later steps did to each part. It is nil unless Split is set.
	Digest []byte
	// Bytes is about the size of the files in Options.Dir.
	Bytes int64
	// Unexamined is as in Failure, for any of the parts that have failed.
	Unexamined bool
	// Pure means that only pure steps have run.
	Pure bool
	// Steps has the counts of each step, in order.
	Steps []Counts

	root        *adapterpb.Message
	entries     *entryList
	rewrittenBy int // as in run
}

// Outcome is the result for a message, or for one part of it.
type Outcome struct {
	// Index is the number of the outcome, from 0.
	Index int
	// Message is the result of the last step. If it was dropped or has failed, Message is the input
	// of the step that did so.
	Message *adapterpb.Message
	// Dropped, if not empty, says which step dropped the message and why.
	Dropped string
	// Failure is set only for a part, with Options.SkipBadParts.
	Failure *Failure
	// EndedBy is the step that dropped or failed the message, as in Failure.Step.
	EndedBy string
}

// Outcomes returns the outcomes in order. It may be called repeatedly.
func (r *Result) Outcomes() iter.Seq2[Outcome, error] {
	return func(yield func(Outcome, error) bool) {
		index := 0
		for e, err := range r.entries.all() {
			if err != nil {
				yield(Outcome{}, err)
				return
			}
			if !yield(r.outcome(index, e), nil) {
				return
			}
			index++
		}
	}
}

// Only returns the outcome of a message that was not split.
func (r *Result) Only() (o Outcome, err error) {
	for o, err = range r.Outcomes() {
		break
	}
	return o, err
}

func (r *Result) outcome(index int, e *entry) Outcome {
	m := messageOf(r.root, e)
	if r.Split {
		m.Id = setPartProperties(m.Context, r.root.GetId(), index, r.Count)
	} else {
		m.Parts = slices.Concat(m.GetParts(), r.root.GetParts()[1:])
	}
	o := Outcome{Index: index, Message: m, EndedBy: e.GetName()}
	switch e.GetKind() {
	case adapterpb.StepResult_DROPPED:
		o.Dropped = e.GetName() + ": " + e.GetReason()
	case adapterpb.StepResult_FAILED:
		number := 1 + slices.IndexFunc(r.Steps, func(c Counts) bool { return c.Step == e.GetName() })
		failure := Failure{Step: e.GetName(), Number: number, Reason: e.GetReason(), rewrittenBy: r.rewrittenBy}
		o.Failure = failure.At(positionOf(e), e.GetPosition())
	}
	return o
}

// setPartProperties sets the properties that identify one of count parts, and returns its ID.
func setPartProperties(properties map[string]string, parent string, index, count int) string {
	id := PartID(parent, index)
	properties["fairlead.id"] = id
	properties[itemcontext.ParentID] = parent
	properties[itemcontext.Part] = strconv.Itoa(index + 1)
	properties[itemcontext.Parts] = strconv.Itoa(count)
	return id
}

// messageOf returns an entry as a message with one part.
func messageOf(root *adapterpb.Message, e *entry) *adapterpb.Message {
	context := make(map[string]string, len(root.GetContext())+len(e.GetContext())+3)
	maps.Copy(context, root.GetContext())
	maps.Copy(context, e.GetContext())
	return &adapterpb.Message{Id: root.GetId(), Context: context, Parts: []*adapterpb.Part{e.GetContent()}}
}

// PartID returns the message ID of a part. It is the same on every node, so destinations that
// deduplicate by ID recognize a repeated part. It is a UUIDv7 with the parent's time, and the IDs
// of one parent's parts sort in order.
func PartID(parent string, index int) string { return DerivedID(parent, "", index) }

// IsPartID reports whether id can be that of a part of the parent.
func IsPartID(id, parent string) bool {
	const sameTime = len("00000000-0000")
	if len(id) < sameTime || !strings.HasPrefix(parent, id[:sameTime]) {
		return false
	}
	part, err := uuid.Parse(id)
	return err == nil && id == PartID(parent, int(binary.BigEndian.Uint32(part[12:])))
}

// ParentOf returns the ID of the message that a part was split from, and the part's index. parent is
// empty for any other message, even if it has inherited a part's properties.
func ParentOf(id string, context map[string]string) (parent string, index int) {
	number, err := strconv.Atoi(context[itemcontext.Part])
	if parent = context[itemcontext.ParentID]; err != nil || id != PartID(parent, number-1) {
		return "", 0
	}
	return parent, number - 1
}

// ResponseID returns the message ID of a port's response to a message. It is the same on every node.
func ResponseID(message, port string) string { return DerivedID(message, port, 0) }

// DerivedID is like PartID for other series of messages that stem from one parent.
func DerivedID(parent, series string, index int) string {
	id, _ := uuid.Parse(parent)
	sum := sha256.Sum256([]byte(parent + series))
	copy(id[6:12], sum[:])
	binary.BigEndian.PutUint32(id[12:], uint32(index))
	id[6], id[8] = id[6]&0x0f|0x70, id[8]&0x3f|0x80
	return id.String()
}
