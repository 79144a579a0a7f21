//go:build linux

package tables

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// version is a row's key and content.
type version struct{ id, edit int }

func (v version) String() string { return fmt.Sprintf("row%dv%d", v.id, v.edit) }

var versionPattern = regexp.MustCompile(`row(\d+)v(\d+)`)

// versionsIn returns the versions in a text. A row has its version in two columns, which count once.
func versionsIn(text string) (found []version) {
	for _, m := range versionPattern.FindAllStringSubmatch(text, -1) {
		id, _ := strconv.Atoi(m[1])
		edit, _ := strconv.Atoi(m[2])
		found = append(found, version{id, edit})
	}
	return slices.Compact(found)
}

type operation string

const (
	insert operation = "insert"
	edit   operation = "edit"
	// reset makes a consumed row pending again, with the same content.
	reset  operation = "reset"
	remove operation = "delete"
)

// change is a committed transaction of the application.
type change struct {
	op       operation
	from, to version
	at       time.Time
	// These describe a transaction for which a cursor must wait. They are zero for any other.
	began, written, committing time.Time
	// wasPending: Fairlead had not marked or deleted the row.
	wasPending bool
	// late: a cursor may have passed the row before it was committed.
	late bool
	// interrupted: a crash may have hidden from Fairlead whether it has consumed this version.
	interrupted bool
}

// arrival is one row in a message that a destination has accepted.
type arrival struct {
	version
	port, message string
	at            time.Time
}

// reports is what the API has said about one location.
type reports struct {
	// gap: a current alert says that rows are behind the cursor.
	gap bool
	// duplicates has the texts that report a possible duplicate.
	duplicates []string
	// changed has the alerts that name rows whose changes were not sent.
	changed []string
	// inferred has the texts that report an identical row that was not delivered.
	inferred []string
	// stayed has the alerts that name a delivered row which is still pending.
	stayed []string
}

// history is all that the oracle knows about a table.
type history struct {
	mu       sync.Mutex
	changes  []change
	arrivals []arrival
	garbled  []string
}

func (h *history) committed(c change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changes = append(h.changes, c)
}

// crashed records a crash of the owner or the database. Changes before since were finished by then.
func (h *history) crashed(since, at time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i, c := range h.changes {
		h.changes[i].interrupted = c.interrupted || c.at.After(since) && c.at.Before(at)
	}
}

// arrived records a message. Its label has its ID and, unless it is a whole result, the property
// of the column aggregateid.
func (h *history) arrived(port, label, body string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	id, property, _ := strings.Cut(label, "_")
	rows := versionsIn(body)
	if len(rows) == 0 || property != "" && !slices.Equal(rows, versionsIn(property)) {
		h.garbled = append(h.garbled, fmt.Sprintf("garbled: %s got %q with the property %q", port, body, property))
	}
	for _, v := range rows {
		h.arrivals = append(h.arrivals, arrival{v, port, id, time.Now()})
	}
}

func (h *history) size() (changes, arrivals int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.changes), len(h.arrivals)
}

// expectation limits the number of copies of a version at each port.
type expectation struct {
	atLeast, atMost int
	// ambiguous counts the resets that cannot be told from a rollback, and so may be reported instead.
	ambiguous         int
	late, interrupted bool
}

// expectations counts each time that a version became pending. It need not arrive if the
// application replaced it while it was still pending.
func (h *history) expectations() map[version]*expectation {
	all := map[version]*expectation{}
	for _, c := range h.changes {
		if c.wasPending && c.op == reset {
			continue
		}
		if c.wasPending {
			all[c.from].atLeast--
		}
		if c.op == remove {
			continue
		}
		if all[c.to] == nil {
			all[c.to] = &expectation{late: c.late}
		}
		want := all[c.to]
		want.atLeast++
		want.atMost++
		if want.interrupted {
			want.ambiguous++
		}
		want.interrupted = c.interrupted
	}
	return all
}

// judge returns the violations. The application must be idle.
func (h *history) judge(r reports) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	found, expected := slices.Concat(h.garbled, h.overtakers()), h.expectations()
	messages := map[string]map[version][]string{folderPort: {}, servicePort: {}}
	for _, a := range h.arrivals {
		messages[a.port][a.version] = append(messages[a.port][a.version], a.message)
		if expected[a.version] == nil {
			found = append(found, fmt.Sprintf("uncommitted: %v arrived at %s", a.version, a.port))
		}
	}
	for v, want := range expected {
		if v.edit > 1 && slices.ContainsFunc(r.changed, regexp.MustCompile(fmt.Sprintf(`\bid=%d\b`, v.id)).MatchString) {
			want.atLeast--
		}
		for port := range messages {
			switch ids := messages[port][v]; {
			case len(ids) < max(want.atLeast-min(want.ambiguous, r.inferredFor(v, ids)), min(want.atLeast, 1)) && !(want.late && r.gap):
				found = append(found, fmt.Sprintf("missing: %v arrived %d times at %s, want %d", v, len(ids), port, want.atLeast))
			case len(ids) > want.atMost && len(ids)-r.duplicatesOf(v, ids) > want.atMost:
				found = append(found, fmt.Sprintf("duplicated: %v arrived %d times at %s without a report, want %d", v, len(ids), port, want.atMost))
			}
		}
	}
	slices.Sort(found)
	return found
}

// overtakers finds the new rows that a cursor has delivered while an older transaction was open. A
// busier table would have lost that transaction's rows.
func (h *history) overtakers() (found []string) {
	inserted := map[version]time.Time{}
	for _, c := range h.changes {
		if c.op == insert {
			inserted[c.to] = c.began
		}
	}
	for _, a := range h.arrivals {
		for _, c := range h.changes {
			if inserted[a.version].After(c.written) && a.at.Before(c.committing) {
				found = append(found, fmt.Sprintf("overtaking: %v arrived while the transaction of %v was open", a.version, c.to))
			}
		}
	}
	return found
}

// recreated reports whether a row exists again after it was deleted while pending.
func (h *history) recreated(id int) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	deleted, exists := false, false
	for _, c := range h.changes {
		if c.to.id == id {
			deleted, exists = deleted || c.op == remove && c.wasPending, c.op != remove
		}
	}
	return deleted && exists
}

// absorbed counts the ambiguous resets that were not delivered.
func (h *history) absorbed() (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	expected := h.expectations()
	for _, a := range h.arrivals {
		if want := expected[a.version]; want != nil && a.port == folderPort {
			want.atLeast--
		}
	}
	for _, want := range expected {
		n += min(max(want.atLeast, 0), want.ambiguous)
	}
	return n
}

// duplicatesOf counts the reports that name a row or one of its messages.
func (r reports) duplicatesOf(v version, messages []string) (n int) {
	names := regexp.MustCompile(fmt.Sprintf(`\bid=%d\b|%s`, v.id, strings.Join(messages, "|")))
	for _, text := range r.duplicates {
		if names.MatchString(text) {
			n++
		}
	}
	return n
}

// inferredFor counts the reports that a row has counted as one of these messages.
func (r reports) inferredFor(v version, messages []string) (n int) {
	if slices.ContainsFunc(r.stayed, regexp.MustCompile(fmt.Sprintf(`\bid=%d\b`, v.id)).MatchString) {
		n++
	}
	for _, text := range r.inferred {
		if slices.ContainsFunc(messages, func(id string) bool { return strings.Contains(text, id) }) {
			n++
		}
	}
	return n
}

const clockFormat = "15:04:05.000"

// timeline returns the changes and arrivals of the row that a violation names.
func (h *history) timeline(violation string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	named := func(v version) bool { return strings.Contains(violation, fmt.Sprintf("row%dv", v.id)) }
	var lines []string
	for _, c := range h.changes {
		if named(c.to) {
			lines = append(lines, fmt.Sprintf("%s %s %v (was pending: %t, late: %t)", c.at.Format(clockFormat), c.op, c.to, c.wasPending, c.late))
		}
	}
	for _, a := range h.arrivals {
		if named(a.version) {
			lines = append(lines, fmt.Sprintf("%s %s got %v as %s", a.at.Format(clockFormat), a.port, a.version, a.message))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
