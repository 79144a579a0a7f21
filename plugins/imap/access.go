package main

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/emersion/go-imap/v2"
)

// access describes what the server allows in a mailbox, based on the response codes of SELECT.
type access struct {
	// readOnly means that nothing can be deleted, and only per-user flags can be changed (RFC
	// 3501, 6.3.1).
	readOnly bool
	// announced is true if the server sent PERMANENTFLAGS. If it did not, all flags are permanent.
	announced bool
	permanent []imap.Flag
	// unstableUIDs means that UIDs are valid for one connection only (RFC 4315, 3).
	unstableUIDs bool
}

// statusCode matches response codes, as in "* OK [UIDNEXT 7] next".
var statusCode = regexp.MustCompile(`(?im)^(?:\*|T\d+) (?:OK|NO) \[([^\]\r\n]*)\]`)

func parseAccess(answers []byte) access {
	var a access
	for _, code := range statusCode.FindAllSubmatch(answers, -1) {
		name, argument, _ := strings.Cut(string(code[1]), " ")
		switch strings.ToUpper(name) {
		case "READ-ONLY":
			a.readOnly = true
		case "UIDNOTSTICKY":
			a.unstableUIDs = true
		case "PERMANENTFLAGS":
			a.announced, a.permanent = true, nil
			for _, flag := range strings.Fields(strings.Trim(argument, " ()")) {
				a.permanent = append(a.permanent, imap.Flag(flag))
			}
		}
	}
	return a
}

// persists reports whether a flag persists across sessions.
func (a access) persists(flag imap.Flag) bool {
	if !a.announced {
		return !a.readOnly
	}
	// \* allows new keywords and implies nothing about system flags. However, a server that
	// lists only \* has just omitted them.
	return hasFlag(a.permanent, flag) || len(a.permanent) == 1 && a.permanent[0] == imap.FlagWildcard
}

// allows reports whether the mailbox supports an after_delivery value.
func (a access) allows(afterDelivery string) bool {
	switch afterDelivery {
	case afterMark:
		return a.persists(imap.FlagSeen)
	case afterDelete, afterMove:
		return !a.readOnly && a.persists(imap.FlagDeleted)
	}
	return true
}

// check returns an error if a location with these properties would deliver the same emails
// repeatedly.
func (a access) check(p receiveProperties) error {
	if a.unstableUIDs {
		return errors.New("the server assigns new UIDs at every login (UIDNOTSTICKY), so emails would be delivered repeatedly; read a different mailbox, or use the pop3 adapter")
	}
	if a.allows(p.AfterDelivery) {
		return nil
	}
	reason := "the mailbox is read-only"
	if !a.readOnly {
		flag := map[string]imap.Flag{afterMark: imap.FlagSeen, afterDelete: imap.FlagDeleted, afterMove: imap.FlagDeleted}[p.AfterDelivery]
		reason = fmt.Sprintf("the mailbox does not store the flag %s", flag)
	}
	help := "after_delivery: keep"
	for _, other := range []string{afterMark, afterDelete} {
		if a.allows(other) && (other != afterMark || p.Search != searchAll) {
			help += " or " + other
		}
	}
	return fmt.Errorf("%s, so after_delivery: %s has no effect and delivered emails would be received again; set %s, or grant %s more permissions", reason, p.AfterDelivery, help, p.User)
}

// transcriptMax limits the bytes recorded for one command.
const transcriptMax = 64 << 10

// transcript records the server's responses to SELECT. The client library does not expose
// READ-ONLY or UIDNOTSTICKY, and does not distinguish an empty PERMANENTFLAGS from a missing
// one.
type transcript struct {
	mu   sync.Mutex
	on   bool
	text []byte
}

// Write implements [io.Writer]. It receives all traffic on the connection.
func (t *transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.on {
		t.text = append(t.text, p[:min(len(p), transcriptMax-len(t.text))]...)
	}
	return len(p), nil
}

// during returns the traffic recorded while do ran.
func (t *transcript) during(do func() error) ([]byte, error) {
	t.set(true)
	err := do()
	return t.set(false), err
}

func (t *transcript) set(on bool) (text []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text, t.text, t.on = t.text, nil, on
	return text
}
