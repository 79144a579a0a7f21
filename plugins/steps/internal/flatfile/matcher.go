package flatfile

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxValueBytes limits a value. It is also how far the matcher looks ahead and goes back.
	maxValueBytes = 1 << 20
	// maxAlternatives and maxPending also limit going back: older decisions are final.
	maxAlternatives = 64
	maxPending      = 1 << 16
	// maxCredit limits the instructions and scanned bytes that may pass without progress.
	maxCredit = 8 << 20
	// flushEvery is the number of log entries between deliveries.
	flushEvery = 1024
)

type eventKind uint8

const (
	began eventKind = iota
	ended
	valued
	listBegan
	listEnded
	changed // not an event, but the undo record of a node's state
)

// event is a final result of matching.
type event struct {
	kind eventKind
	node *node
	// text is a field's text without padding, quotes and escapes.
	text string
	// raw is the input between the previous event and this one.
	raw string
}

// state is the progress of a node. Layouts are not recursive, so each node needs only one.
type state struct {
	count int
	start int64
	// used is set for a record once one of its slots is taken.
	used bool
}

type logEntry struct {
	kind   eventKind
	node   *node
	text   string
	offset int64
	before state
}

// alternative is a place to continue if matching fails.
type alternative struct {
	pc, logged int
	offset     int64
}

// matcher runs a layout's program. Events stay in its log while an alternative can undo them.
type matcher struct {
	syntax
	source  io.Reader
	deliver func(event) error

	// window holds the input from the last delivered event, which is at base and position.
	window       string
	base, offset int64
	position     position
	eof          bool
	// blankTail is like tail, but includes spaces.
	blankTail int

	states       []state
	log          []logEntry
	alternatives []alternative

	// Each new byte earns credit, so that time is linear in the input for any layout.
	credit   int64
	farthest int64
	failure  failure
	fillers  int64
}

func (m *matcher) run() error {
	code := m.top.program()
	m.states, m.credit = make([]state, len(m.nodes)), maxCredit
	for pc, flushAt := 0, flushEvery; pc < len(code); {
		if len(m.log) >= flushAt || m.needsInput() {
			if err := m.advance(); err != nil {
				return err
			}
			flushAt = 2*len(m.log) + flushEvery
		}
		next, ok := m.execute(code[pc], pc+1)
		if m.offset > m.farthest {
			m.credit, m.farthest = min(maxCredit, m.credit+(m.offset-m.farthest)*int64(64+2*len(code))), m.offset
		}
		switch m.credit--; {
		case m.credit < 0:
			return m.failed("the layout is too ambiguous to try every reading, so add tags or make entries required")
		case ok:
			pc = next
		case len(m.alternatives) == 0:
			return m.failed("check the file against the layout")
		default:
			pc = m.backtrack()
		}
	}
	m.alternatives = nil
	return m.flush()
}

// execute returns the next instruction, or false if the input does not match.
func (m *matcher) execute(in instruction, next int) (_ int, ok bool) {
	n := in.node
	s := m.states[n.id]
	switch in.op {
	case opReset:
		if m.set(n, state{start: m.offset}); n.repeats() {
			m.emit(listBegan, n, "")
		}
	case opLoop:
		if s.count == n.max {
			return in.target, true
		}
		// Fields never give a value back, because that would shift columns silently.
		if s.count >= n.min && n.kind != field {
			m.pushAlternative(in.target)
		}
	case opNext:
		m.set(n, state{count: s.count + 1, start: m.offset})
		return in.target, m.offset > s.start || s.count < n.min || n.kind == field
	case opEndList:
		m.emit(listEnded, n, "")
	case opEmptySlot:
		if rest, ok := m.peekSlot(n); ok && m.atStop(n.scope, rest) {
			return in.target, m.open(n) && m.close(n)
		}
	case opField:
		if s.count >= n.min {
			if rest, ok := m.peekSlot(n); !ok || m.rival(n, rest) != nil {
				return in.target, true
			}
		}
		return next, m.open(n) && m.field(n) && m.close(n)
	case opOpen:
		return next, m.openRecord(n, s.count >= n.min)
	case opBegin:
		return next, m.begin(n)
	case opEnd:
		m.emit(ended, n, "")
	case opClose:
		return next, m.close(n)
	case opTry:
		m.pushAlternative(in.target)
	case opJump:
		return in.target, true
	case opFinish:
		return next, m.finish()
	}
	return next, true
}

func (m *matcher) rest() string     { return m.window[m.offset-m.base:] }
func (m *matcher) skip(n int)       { m.offset, m.credit = m.offset+int64(n), m.credit-int64(n) }
func (m *matcher) needsInput() bool { return !m.eof && len(m.rest()) < maxValueBytes+maxBlankBytes }

func (m *matcher) emit(kind eventKind, n *node, text string) {
	m.log = append(m.log, logEntry{kind: kind, node: n, text: text, offset: m.offset})
}

func (m *matcher) set(n *node, s state) {
	m.log = append(m.log, logEntry{kind: changed, node: n, before: m.states[n.id]})
	m.states[n.id] = s
}

func (m *matcher) pushAlternative(pc int) {
	if len(m.alternatives) == maxAlternatives {
		m.alternatives = m.alternatives[1:]
	}
	m.alternatives = append(m.alternatives, alternative{pc, len(m.log), m.offset})
}

func (m *matcher) backtrack() (pc int) {
	last := len(m.alternatives) - 1
	a := m.alternatives[last]
	for _, e := range slices.Backward(m.log[a.logged:]) {
		if e.kind == changed {
			m.states[e.node.id] = e.before
		}
	}
	m.alternatives, m.log, m.offset = m.alternatives[:last], m.log[:a.logged], a.offset
	return a.pc
}

// advance delivers the events that are final, and reads more input if needed.
func (m *matcher) advance() error {
	m.alternatives = slices.DeleteFunc(m.alternatives, func(a alternative) bool {
		return m.offset-a.offset > maxValueBytes || len(m.log)-a.logged > maxPending
	})
	if err := m.flush(); err != nil || !m.needsInput() {
		return err
	}
	const size = 2 * maxValueBytes
	more, err := io.ReadAll(io.LimitReader(m.source, size))
	m.window, m.eof = m.window+string(more), len(more) < size
	if m.eof {
		m.tail = len(m.window) - len(strings.TrimRight(m.window, endMarks))
		m.blankTail = len(m.window) - len(strings.TrimRight(m.window, " "+endMarks))
	}
	if m.position.line == 0 {
		m.position = position{line: 1, column: 1, newline: "\n"}
		if !strings.Contains(m.window, "\n") {
			m.position.newline = "\r"
		}
		m.unbroken = m.newlinesOptional && !strings.ContainsAny(strings.TrimRight(m.window, endMarks), "\r\n")
	}
	return err
}

func (m *matcher) flush() error {
	final := len(m.log)
	if len(m.alternatives) > 0 {
		final = m.alternatives[0].logged
	}
	for _, e := range m.log[:final] {
		if e.kind == changed {
			continue
		}
		raw := m.window[:e.offset-m.base]
		m.window, m.base, m.position = m.window[len(raw):], e.offset, m.position.after(raw)
		if err := m.deliver(event{e.kind, e.node, e.text, raw}); err != nil {
			return err
		}
	}
	m.log = slices.Delete(m.log, 0, final)
	for i := range m.alternatives {
		m.alternatives[i].logged -= final
	}
	return nil
}

// failed describes the mismatch that is farthest into the input, which is the likeliest cause.
func (m *matcher) failed(remedy string) error {
	at := max(m.failure.offset-m.base, 0)
	if m.atEnd(m.window[at:]) && m.credit >= 0 {
		remedy = "the file ends here, so it may be truncated"
	}
	return sdk.At(m.position.after(m.window[:at]).String(), fmt.Errorf("%s; %s", m.failure.describe(m.ruler.Unit()), remedy))
}

type position struct {
	line, column int
	newline      string
}

func (p position) after(text string) position {
	if lines := strings.Count(text, p.newline); lines > 0 {
		p.line, p.column, text = p.line+lines, 1, text[strings.LastIndex(text, p.newline)+1:]
	}
	p.column += utf8.RuneCountInString(text)
	return p
}

func (p position) String() string {
	if p.column == 1 {
		return fmt.Sprintf("line %d", p.line)
	}
	return fmt.Sprintf("line %d, column %d", p.line, p.column)
}
