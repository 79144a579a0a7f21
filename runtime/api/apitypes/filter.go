package apitypes

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/search"
)

// States of a message. MessageStates lists those that a filter can select.
const (
	// MessageSuspended is waiting for an operator: it ran out of attempts, failed permanently,
	// matched no route, or was suspended by its port.
	MessageSuspended = "suspended"
	// MessageHeld is waiting behind a suspended message in an ordered location. If it has not
	// been read yet, it has no ID.
	MessageHeld = "held"
	// MessageInDoubt was being sent by a previous owner. It is not known yet whether it arrived.
	MessageInDoubt = "in-doubt"
	// MessageInFlight is being sent, or is waiting for its next attempt.
	MessageInFlight = "in-flight"
	// MessageDelivered has reached every port, but is not settled at its source yet.
	MessageDelivered = "delivered"
	// MessageDiscarded was discarded by an operator, but is not settled at its source yet.
	MessageDiscarded = "discarded"
	// MessageSettled is complete. It appears only in the history.
	MessageSettled = "settled"
	// MessageNotSent was interrupted before it was routed. It appears only in the history. Once its item has been
	// received again, only a filter for this state or for its ID selects it.
	MessageNotSent = "not-sent"
	// MessageUnknown is not being delivered, and its history has no outcome. It appears only in the history.
	MessageUnknown = "unknown"
)

// MessageStates are the states GET /v1/messages filters by.
var MessageStates = []string{MessageSuspended, MessageInDoubt, MessageHeld, MessageInFlight, MessageDelivered,
	MessageDiscarded, MessageSettled, MessageNotSent, MessageUnknown}

const (
	// defaultMessages is the default of MessageFilter.Limit.
	defaultMessages = 1000
	// MaxMessages is the maximum number of messages in one list.
	MaxMessages = 10_000
	// maxText is the maximum length of a search text, in bytes.
	maxText = 1 << 10
	// maxWhere is the maximum length of a condition, in bytes.
	maxWhere = 4 << 10
	// whereCost limits the evaluation per message to less than a millisecond. CEL's cost unit is
	// about one operation or ten characters scanned.
	whereCost = 100_000
)

// MessageFilter selects messages. A message must match all fields that are set. An empty filter
// selects all messages that are not settled.
type MessageFilter struct {
	// Text selects the messages whose name, sender, subject, properties, written names or destinations' answers
	// contain it, ignoring case. An ID matches from its start, with at least 8 characters. Keys, times, checksums
	// and other generated values match only as a whole. It implies History, and is limited to 1024 bytes.
	Text string `json:"text,omitempty"`
	// Search selects the messages that contain each of its words in the fields of Text or in an error.
	// In a word, * stands for any text and ? for one character. A phrase in double quotes is literal.
	// It implies History, and is limited to 1024 bytes.
	Search string `json:"search,omitempty"`
	// SHA256, in hexadecimal, selects the messages that had a body or an attachment with this checksum, as they were
	// received or as a port sent them. It implies History.
	SHA256 string `json:"sha256,omitempty"`
	// State is one of MessageStates. MessageSettled, MessageNotSent and MessageUnknown imply History.
	State string `json:"state,omitempty"`
	// Outcome is one of Outcomes, and implies History. Together with Port, it is the outcome at that port.
	Outcome string `json:"outcome,omitempty"`
	// Application is the name of an application, or several names separated by commas.
	Application string `json:"application,omitempty"`
	// Location is the receive location's current name.
	Location string `json:"location,omitempty"`
	// Port is a send port that the message is routed to, was delivered to, or was attempted at.
	Port string `json:"port,omitempty"`
	// Notice is one of NoticeKinds, and implies History. Together with Port, the notice must be
	// about that port.
	Notice string `json:"notice,omitempty"`
	// Cause selects the suspended messages with this Message.Cause.
	Cause string `json:"cause,omitempty"`
	// ID matches the messages whose IDs start with it.
	ID string `json:"id,omitempty"`
	// Since (inclusive) and Until (exclusive) limit the time at which the message was received.
	// If that time is unknown, Message.Since is used. By default there is no limit.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Where is a CEL condition (https://cel.dev) of at most 4096 bytes. Its variables mirror
	// Message: id, location, key, name, state, reason and node (strings), size and attempts
	// (integers), since (a timestamp), pending and delivered (lists of strings) and context (a
	// map of strings). A message does not match if the condition cannot be evaluated for it, for
	// example because a property is missing or its size is unknown.
	Where string `json:"where,omitempty"`
	// Limit is the maximum number of messages to return: 1000 by default, and at most 10000.
	Limit int `json:"limit,omitempty"`
	// History includes settled messages, for as long as their history is retained.
	History bool `json:"history,omitempty"`
}

// HasText reports whether Text or Search is set.
func (f MessageFilter) HasText() bool { return f.Text != "" || f.Search != "" }

// MessageMatcher is a validated MessageFilter. Create it with MessageFilter.Matcher. It is safe
// for concurrent use.
type MessageMatcher struct {
	// Filter is the original filter with defaults applied.
	Filter MessageFilter
	where  cel.Program
	// Pointers keep this released type comparable.
	text, search           *search.Query
	exactText, exactSearch *search.Exact
	// applications is Filter.Application between commas.
	applications string
}

// Matcher validates and compiles the filter. Validation errors are of type *Problem.
func (f MessageFilter) Matcher() (*MessageMatcher, error) {
	if f.State != "" && !slices.Contains(MessageStates, f.State) {
		return nil, BadRequest("unknown state %q; use one of %s", f.State, strings.Join(MessageStates, ", "))
	}
	f.Outcome = strings.ReplaceAll(f.Outcome, "-", " ") // spares a shell's quotes
	if f.Outcome != "" && !slices.Contains(Outcomes, f.Outcome) {
		return nil, BadRequest("unknown outcome %q; use one of %s", f.Outcome, strings.Join(Outcomes, ", "))
	}
	if f.Notice != "" && !slices.Contains(NoticeKinds, f.Notice) {
		return nil, BadRequest("unknown notice %q; use one of %s", f.Notice, strings.Join(NoticeKinds, ", "))
	}
	if length := max(len(f.Text), len(f.Search)); length > maxText {
		return nil, BadRequest("the search text is %d bytes long; the limit is %d", length, maxText)
	}
	query := search.Parse(f.Search)
	if f.Search != "" && query.IsEmpty() {
		return nil, BadRequest("the search %q has no words", f.Search)
	}
	if sum, err := hex.DecodeString(f.SHA256); f.SHA256 != "" && (err != nil || len(sum) != sha256.Size) {
		return nil, BadRequest("invalid sha256: must be %d hexadecimal digits", 2*sha256.Size)
	}
	if f.Limit < 0 || f.Limit > MaxMessages {
		return nil, BadRequest("invalid limit %d: must be between 1 and %d", f.Limit, MaxMessages)
	}
	hasPeriod := !f.Since.IsZero() && !f.Until.IsZero()
	if hasPeriod && !f.Since.Before(f.Until) {
		return nil, BadRequest("since %s is not before until %s: nothing can match",
			f.Since.Format(time.RFC3339), f.Until.Format(time.RFC3339))
	}
	if f.Limit == 0 {
		f.Limit = defaultMessages
	}
	searches := f.Notice != "" || f.Outcome != "" || f.SHA256 != "" || f.HasText()
	if searches || isHistoryState(f.State) {
		f.History = true
	}
	f.ID, f.SHA256 = strings.ToLower(f.ID), strings.ToLower(f.SHA256)
	m := &MessageMatcher{Filter: f, text: new(search.Phrase(f.Text)), search: &query, applications: "," + f.Application + ","}
	m.exactText, m.exactSearch = new(search.ExactPhrase(f.Text)), new(search.ParseExact(f.Search))
	if f.Where == "" {
		return m, nil
	}
	var err error
	m.where, err = compileWhere(f.Where)
	return m, err
}

// Matches reports whether the filter selects the message. The message must include its context
// if Text or Search is set, or Where refers to it. The caller applies Limit. An error means that the condition exceeded
// its cost limit.
func (m *MessageMatcher) Matches(msg *Message) (bool, error) {
	inScope := m.matchesState(msg) && m.matchesEndpoints(msg)
	if !inScope || !m.matchesPeriod(msg) {
		return false, nil
	}
	if !m.matchesText(msg) {
		return false, nil
	}
	if m.where == nil {
		return true, nil
	}
	return m.evalWhere(msg)
}

func isHistoryState(state string) bool {
	return state == MessageSettled || state == MessageNotSent || state == MessageUnknown
}

func (m *MessageMatcher) matchesState(msg *Message) bool {
	f := &m.Filter
	if isHistoryState(msg.State) && !f.History {
		return false
	}
	receivedAgain := msg.State == MessageNotSent && msg.ReplacedBy != ""
	if receivedAgain && f.State == "" && f.ID == "" {
		return false
	}
	inState := f.State == "" || f.State == msg.State
	hasNotice := f.Notice == "" || msg.hasNotice(f.Notice, f.Port)
	hasOutcome := f.Outcome == "" || f.Outcome == msg.OutcomeAt(f.Port)
	hasCause := f.Cause == "" || f.Cause == msg.Cause
	return inState && hasNotice && hasOutcome && hasCause
}

func (m *MessageMatcher) matchesEndpoints(msg *Message) bool {
	f := &m.Filter
	inApplication := f.Application == "" || strings.Contains(m.applications, ","+appname.Of(msg.Location)+",")
	fromLocation := f.Location == "" || f.Location == msg.Location
	atPort := f.Port == "" || msg.involves(f.Port)
	return inApplication && fromLocation && atPort
}

func (m *MessageMatcher) matchesPeriod(msg *Message) bool {
	f := &m.Filter
	at := msg.Since
	if msg.Received != nil {
		at = *msg.Received
	}
	tooEarly := !f.Since.IsZero() && at.Before(f.Since)
	tooLate := !f.Until.IsZero() && !at.Before(f.Until)
	return !tooEarly && !tooLate
}

func (m *MessageMatcher) matchesText(msg *Message) bool {
	if !strings.HasPrefix(msg.ID, m.Filter.ID) {
		return false
	}
	if sum := m.Filter.SHA256; sum != "" && !slices.Contains(msg.checksums(), sum) {
		return false
	}
	_, found := m.findText(msg)
	return found
}

// evalWhere evaluates the condition on the message as users see it. Its context is already masked.
func (m *MessageMatcher) evalWhere(msg *Message) (bool, error) {
	facts := map[string]any{
		"id": msg.ID, "location": msg.Location, "key": masked(msg.Key), "name": masked(msg.Name), "state": msg.State,
		"reason": masked(msg.Reason), "node": msg.Node, "attempts": int64(len(msg.Attempts)),
		"since": msg.Since, "pending": List(msg.Pending), "delivered": List(msg.Delivered), "context": msg.Context,
	}
	// Omit an unknown size, so that it does not compare equal to 0.
	if size, known := SizeIn(msg.Context); msg.Size > 0 {
		facts["size"] = msg.Size
	} else if known {
		facts["size"] = size
	}
	v, _, err := m.where.Eval(facts)
	switch {
	case err != nil && strings.Contains(err.Error(), "cost limit exceeded"):
		return false, BadRequest("where: the condition is too expensive to evaluate for message %s; simplify it", msg.ID)
	case err != nil:
		return false, nil // for example, a missing property
	}
	return v == types.True, nil
}

// involves reports whether the message has anything to do with the port.
func (m *Message) involves(port string) bool {
	isPort := m.isPort(port)
	if slices.ContainsFunc(m.Pending, isPort) || slices.ContainsFunc(m.Delivered, isPort) || m.OutcomeAt(port) != "" {
		return true
	}
	attempted := slices.ContainsFunc(m.Attempts, func(a Attempt) bool { return isPort(a.Port) })
	inHistory := slices.ContainsFunc(m.History, func(s Step) bool { return isPort(s.Port) })
	noticed := slices.ContainsFunc(m.Notices, func(n Notice) bool { return isPort(n.Port) })
	return attempted || inHistory || noticed
}

// isPort returns a function that reports whether a recorded name is that of the port, which may have been renamed.
func (m *Message) isPort(port string) func(recorded string) bool {
	return func(recorded string) bool {
		isRenamed := func(p PortOutcome) bool { return p.Port == recorded && p.RenamedTo == port }
		return recorded == port || slices.ContainsFunc(m.Ports, isRenamed)
	}
}

// hasNotice reports whether the message has a notice of the kind. An empty port matches any.
func (m *Message) hasNotice(kind, port string) bool {
	return slices.ContainsFunc(m.Notices, func(n Notice) bool { return n.Kind == kind && (port == "" || m.isPort(port)(n.Port)) })
}

// whereEnv is built once, because that takes several milliseconds.
var whereEnv = sync.OnceValues(func() (*cel.Env, error) {
	texts := cel.ListType(cel.StringType)
	return cel.NewEnv(
		cel.Variable("id", cel.StringType), cel.Variable("location", cel.StringType),
		cel.Variable("key", cel.StringType), cel.Variable("name", cel.StringType),
		cel.Variable("state", cel.StringType), cel.Variable("reason", cel.StringType),
		cel.Variable("node", cel.StringType), cel.Variable("size", cel.IntType),
		cel.Variable("attempts", cel.IntType), cel.Variable("since", cel.TimestampType),
		cel.Variable("pending", texts), cel.Variable("delivered", texts),
		cel.Variable("context", cel.MapType(cel.StringType, cel.StringType)),
	)
})

func compileWhere(text string) (cel.Program, error) {
	if len(text) > maxWhere {
		return nil, BadRequest("where: the condition is %d bytes long; the limit is %d", len(text), maxWhere)
	}
	env, err := whereEnv()
	if err != nil {
		return nil, fmt.Errorf("create the CEL environment: %w", err)
	}
	ast, issues := env.Compile(text)
	if issues.Err() != nil {
		return nil, BadRequest("where: %v", whereError(issues))
	}
	if !ast.OutputType().IsExactType(cel.BoolType) {
		return nil, BadRequest("where: the condition has type %s, but must be true or false, such as location == \"orders\"", ast.OutputType())
	}
	p, err := env.Program(ast, cel.CostLimit(whereCost))
	if err != nil {
		return nil, BadRequest("where: %v", err)
	}
	return p, nil
}

// whereError returns the first error, with its column, on one line.
func whereError(issues *cel.Issues) error {
	all := issues.Errors()
	if len(all) == 0 {
		return issues.Err()
	}
	text := all[0].Message
	if strings.HasPrefix(text, "undeclared reference to") {
		text += "; the variables are id, location, key, name, state, reason, node, size, attempts, since, pending, delivered, context"
	}
	return errors.New("column " + strconv.Itoa(all[0].Location.Column()+1) + ": " + text)
}
