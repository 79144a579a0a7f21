package main

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"
)

// result is the second letter of an acknowledgment code.
type result string

const (
	accepted result = "A"
	failed   result = "E" // the message itself is at fault
	rejected result = "R"
)

// The first letter of an acknowledgment code.
const (
	applicationLevel = "A"
	commitLevel      = "C"
)

// commitAccept means that the receiver has stored a message, but not that it has processed it.
const commitAccept = "CA"

// ackLevel returns the level at which the sender wants to be told of a result, or "" if it does not.
// By default a message gets one ACK, because many senders would take a second one for the ACK of their
// next message. mode is the ack property.
func (h header) ackLevel(r result, mode string) string {
	commit, application := h.field(mshAcceptACK), h.field(mshApplicationACK)
	switch {
	case asksFor(commit, r):
		return commitLevel
	case asksFor(application, r), mode == ackAlways:
		return applicationLevel
	case !isCondition(commit) && !isCondition(application) && h.component(mshType, 1) != "ACK": // original mode
		return applicationLevel
	}
	return ""
}

// isCondition reports whether a value is in HL7 table 0155.
func isCondition(value string) bool {
	return value == "AL" || value == "NE" || value == "ER" || value == "SU"
}

func asksFor(condition string, r result) bool {
	return condition == "AL" || condition == "SU" && r == accepted || condition == "ER" && r != accepted
}

// newACK builds an ACK with the message's own separators. text must consist of letters, digits and
// spaces. Fields are copied as they are, so their escape sequences stay valid.
func (h header) newACK(code, text string, now time.Time) []byte {
	separator, kind := h[mshSeparator], "ACK"
	if event := h.component(mshType, 2); event != "" {
		kind += h[mshEncoding][:1] + event
		if h.component(mshType, 3) != "" {
			kind += h[mshEncoding][:1] + "ACK"
		}
	}
	stamp := now.UTC().Format("20060102150405")
	if !strings.Contains(separator+h[mshEncoding], "+") {
		stamp += "+0000"
	}
	const maxControlID = 20 // before HL7 2.7
	msh := strings.Join([]string{
		"MSH", h[mshEncoding], h.field(mshReceivingApplication), h.field(mshReceivingFacility),
		h.field(mshSendingApplication), h.field(mshSendingFacility), stamp, "", kind, rand.Text()[:maxControlID],
		h.fieldOrDefault(mshProcessingID), h.fieldOrDefault(mshVersion), "", "", "", "", "", h.field(mshCharset),
	}, separator)
	msa := strings.Join([]string{"MSA", code, h.field(mshControlID), text}, separator)
	return []byte(strings.TrimRight(msh, separator) + "\r" + strings.TrimRight(msa, separator) + "\r")
}

// fieldOrDefault fills a field without which a receiver cannot parse the ACK.
func (h header) fieldOrDefault(n int) string {
	if h.field(n) != "" || strings.ContainsAny(defaultHeader[n], h[mshSeparator]+h[mshEncoding]) {
		return h.field(n)
	}
	return defaultHeader[n]
}

// ack is a received message with an MSA segment: an ACK, or the response to a query.
type ack struct {
	header                header
	code, controlID, text string
	raw                   []byte
}

func (a *ack) result() result { return result(a.code[1:]) }

func (a *ack) level() string { return a.code[:1] }

// describe returns the ACK as one line for the history.
func (a *ack) describe() string {
	text := a.code + " for control ID " + printable(a.controlID)
	if reason := a.reason(); reason != "" {
		text += ": " + reason
	}
	return text
}

// reasonFields lists the fields that explain a refusal: MSA-3 and MSA-6, ERR-1 before HL7 2.5, and
// since then the location, the two codes, the diagnostics and the user message.
var reasonFields = map[string][]int{"MSA": {3, 6}, "ERR": {1, 2, 3, 5, 7, 8}}

// reason returns the receiver's explanation as one line.
func (a *ack) reason() string {
	const maxReasons, maxFields = 12, 10
	var reasons []string
	for segment := range bytes.FieldsFuncSeq(a.raw, isSegmentEnd) {
		fields := bytes.SplitN(segment, []byte(a.header[mshSeparator]), maxFields)
		for _, n := range reasonFields[string(fields[0])] {
			if n >= len(fields) || len(fields[n]) == 0 {
				continue
			}
			if len(reasons) == maxReasons {
				return strings.Join(reasons, "; ") + "; ..."
			}
			reasons = append(reasons, printable(string(fields[n])))
		}
	}
	return strings.Join(reasons, "; ")
}

func parseACK(message []byte) (*ack, error) {
	h, err := parseHeader(message)
	if err != nil {
		return nil, err
	}
	for segment := range bytes.FieldsFuncSeq(message, isSegmentEnd) {
		if !bytes.HasPrefix(segment, []byte("MSA"+h[mshSeparator])) {
			continue
		}
		fields := append(strings.SplitN(string(segment), h[mshSeparator], 5), "", "")
		switch fields[1] {
		case "AA", "AE", "AR", "CA", "CE", "CR":
			return &ack{header: h, code: strings.Clone(fields[1]), controlID: strings.Clone(fields[2]), text: fields[3], raw: message}, nil
		}
		return nil, fmt.Errorf("MSA-1 is %.8q, which is not an acknowledgment code", fields[1])
	}
	return nil, errors.New("the MSA segment is missing")
}

func isSegmentEnd(r rune) bool { return r == '\r' || r == '\n' }

// sameControlID ignores trailing spaces, which are optional in HL7 strings. Systems with fixed-width
// fields add them, and others remove them.
func sameControlID(a, b string) bool { return strings.TrimRight(a, " ") == strings.TrimRight(b, " ") }
