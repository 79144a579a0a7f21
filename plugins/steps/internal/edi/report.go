package edi

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
)

const (
	// maxReportBytes limits a Report, which stays in memory. An entry counts as its header plus
	// entryBytes, which also keeps X12's counts within their six digits.
	maxReportBytes = 64 << 20
	entryBytes     = 64
)

// Report is the result of the envelope checks for one interchange. It determines both which
// messages are delivered and what the acknowledgment says.
type Report struct {
	// Start and End are the interchange's offsets in the output of [segments.Decode]. If it cannot be read to
	// its trailer, End is beyond the end of the input.
	Start, End int64
	Position   string
	Properties map[string]string
	// Messages is the number of messages that a [Reader] returns for the interchange.
	Messages int
	// Problem is set if the whole interchange is rejected.
	Problem error

	dialect *Dialect
	una     []byte
	header  Segment
	// groups[0] holds the messages outside any group.
	groups []groupReport
	// due means that some message is not itself an acknowledgment.
	due bool
}

type groupReport struct {
	header             Segment
	stated             string // the count in the trailer
	problem            error
	received, accepted int
	messages           []messageReport // without acknowledgments
}

// messageReport has a message's type and control number as written.
type messageReport struct {
	kind, control string
	fault         fault
}

// Rejection returns the reason why one of the interchange's messages is rejected, or nil.
func (r *Report) Rejection(m *Message) error {
	return cmp.Or(r.Problem, r.groups[m.group].problem, m.Problem)
}

// RejectsGroupOf reports whether the trailer of a message's group is missing or wrong.
func (r *Report) RejectsGroupOf(m *Message) bool { return r.groups[m.group].problem != nil }

// Checker reports on one interchange after another.
type Checker struct {
	reader *Reader
	report *Report
	size   int            // of report
	latest *messageReport // the message being read, unless it is an acknowledgment
	ended  bool
}

// NewChecker returns a checker for interchanges in the dialect d.
func NewChecker(in io.Reader, d *Dialect, given *text.Charset, policy *trailers.Policy) (*Checker, error) {
	r, err := NewReader(in, d, given)
	if err != nil {
		return nil, err
	}
	r.Trailers = policy
	c := &Checker{reader: r}
	r.Lenient, r.onMessage, r.onTrailer = true, c.noteMessage, c.noteTrailer
	return c, nil
}

// Next checks the next interchange, or returns io.EOF. It returns an error if there is no header to
// take the sender from.
func (c *Checker) Next() (*Report, error) {
	r := c.reader
	if c.ended {
		return nil, io.EOF
	}
	if err := r.openInterchange(); err != nil {
		return nil, err
	}
	e := r.open[0]
	report := &Report{
		Start: r.offset - int64(len(e.opening)), Position: r.position(), Properties: e.properties,
		dialect: r.dialect, una: e.opening[:len(e.opening)-len(e.first.raw)], header: e.first, groups: make([]groupReport, 1),
	}
	for c.report, c.size = report, 0; len(r.open) > 0; {
		c.latest = nil
		switch m, err := r.advance(); {
		case err != nil:
			// The text keeps the position, which is not that of the interchange.
			report.Problem, report.End, c.ended = faultError{errors.New("the interchange is invalid at " + err.Error()), faultOf(err)}, math.MaxInt64, true
			return report, nil
		case m != nil:
			c.add(m)
		case len(r.open) > group:
			report.groups = append(report.groups, groupReport{header: r.open[group].first})
			c.size += 2*len(r.open[group].first.raw) + 4*entryBytes
		}
		if c.size > maxReportBytes {
			return nil, r.errorf("the interchange has too many messages to acknowledge; ask the sender for smaller interchanges")
		}
	}
	report.End = r.offset
	return report, nil
}

func (c *Checker) noteMessage(header Segment) {
	c.size += len(header.body) + entryBytes
	kind, control := 1, 2
	if c.reader.dialect == EDIFACT {
		kind, control = 2, 1
	} else if c.reader.open[group].first.element(1) == "FA" {
		return
	}
	if name := header.rawValue(Field{element: kind, component: 1}); name != "997" && name != "999" && name != "CONTRL" {
		c.report.due, c.latest = true, &messageReport{kind: header.written(kind), control: header.written(control)}
	}
}

func (c *Checker) add(m *Message) {
	c.report.Messages++
	g := &c.report.groups[m.group]
	if g.received++; m.Problem == nil {
		g.accepted++
	}
	if c.latest != nil {
		c.latest.fault = faultOf(m.Problem)
		g.messages = append(g.messages, *c.latest)
	}
}

func (c *Checker) noteTrailer(level int, stated string, problem error) {
	r := c.report
	if level == interchange {
		r.Problem = cmp.Or(r.Problem, problem)
		return
	}
	g := &r.groups[len(r.groups)-1]
	c.size += len(stated)
	if g.stated, g.problem = stated, problem; problem != nil && g.received == 0 {
		// No rejected message would bring this group to an operator's attention.
		r.Problem = faultError{fmt.Errorf("a group has no messages: %w", problem), malformed}
	}
}
