package reasons

import (
	"regexp"
	"strings"
	"time"
)

// A cluster with nodes up to 0.5.0 has only these words to go by, so newer nodes and adapters keep using them.
const (
	GoneText    = gonePrefix + ", and not every port has confirmed it: look at the destination"
	LeftOutText = leftOutPrefix + ", and not every port has confirmed it: it is gone, or the location's settings of today leave it out; " +
		"resume it when they take it again, or look at the destination and discard it"
	SenderLeftText = "the sender got no answer and has not repeated the request, and some ports may have the message; " +
		"ask the sender to repeat it, or check the destination and discard it"
	StaleDoneText   = "modified after its done file; if the file is complete, write the done file again with a later modification time, or see done_file_time"
	StrandedPrefix  = "its source does not have it any more, and its content is kept on "
	EditedPrefix    = "this file replaces message "
	LoginPausedText = "; logins are paused until "
	PartnerText     = "but reachable from"

	gonePrefix     = "it is not at the source any more"
	leftOutPrefix  = "it is not listed any more"
	unlistedSuffix = "; it is not listed at its source any more"
	beforeDuration = "not the same for the required "
	afterDuration  = " yet: still being written, or its time or size changes on every poll"
)

// UnstableText returns the text for an item that must stay unchanged for the given time.
func UnstableText(wait time.Duration) string { return beforeDuration + wait.String() + afterDuration }

// Brief returns a text in a form that fits on a status line.
func Brief(text string) string {
	if rest, ok := strings.CutPrefix(text, beforeDuration); ok {
		return "waiting until unchanged for " + strings.TrimSuffix(rest, afterDuration)
	}
	return text
}

// wording recognizes a released text. A group in the pattern is the subject.
type wording struct {
	code    string
	pattern *regexp.Regexp
}

var (
	suspensions = []wording{
		{Gone, regexp.MustCompile("^" + gonePrefix)},
		{LeftOut, regexp.MustCompile("^" + leftOutPrefix)},
		{SenderLeft, regexp.MustCompile("^" + SenderLeftText)},
		{Stranded, regexp.MustCompile("^" + StrandedPrefix + "([^:]*)")},
		{Edited, regexp.MustCompile("^" + EditedPrefix)},
		{StepFailed, regexp.MustCompile(`(?s)^(step \d+ \(.*?\)): `)}, // replicas of all releases must agree on this
		{SendFailed, regexp.MustCompile(`^send port "([^"]+)"`)},
	}
	waits = []wording{
		{Turn, regexp.MustCompile(`^waiting for their turn$`)},
		{Port, regexp.MustCompile(`^waiting for send port ([^ :]+)(?:$|: )`)},
		{BehindPort, regexp.MustCompile(`^held behind a message that is waiting for send port ([^ :]+)$`)},
		{SendFailed, regexp.MustCompile(`^port (\S+) did not accept the message: `)},
		{BehindSuspended, regexp.MustCompile(`, which is suspended$`)},
		{Unstable, regexp.MustCompile(`^not the same for `)},
		{StaleDone, regexp.MustCompile("^" + StaleDoneText)},
	}
	failures = []wording{
		{LoginPaused, regexp.MustCompile(LoginPausedText)},
		{StaleDone, regexp.MustCompile(StaleDoneText)},
		{Port, regexp.MustCompile(`^(?:on \S+: )?not receiving until send port (\S+) recovers`)},
		{PortNotRunning, regexp.MustCompile(`send port (\S+) is not running`)},
	}
	failovers = []wording{{PartnerUnreachable, regexp.MustCompile(PartnerText)}}
)

// classify gives a reason without a code the code of its text.
func classify(r Reason, known []wording) Reason {
	if r.Code != "" || r.Text == "" {
		return r
	}
	for _, w := range known {
		if found := w.pattern.FindStringSubmatch(r.Text); found != nil {
			r.Code = w.code
			r.Subject = strings.Join(found[1:], "")
			return r
		}
	}
	r.Code = Other
	return r
}

// OfSuspension returns the reason of a suspension that any release has stored.
func OfSuspension(stored Reason) Reason {
	text, hasSuffix := strings.CutSuffix(stored.Text, unlistedSuffix)
	if stored.Code == "" {
		stored.Unlisted = hasSuffix
	}
	if stored.Unlisted {
		stored.Text = text
	}
	return classify(stored, suspensions)
}

// OfWait returns why items wait or are skipped, as a node or adapter of any release has reported it.
func OfWait(code, subject, text string) Reason {
	return classify(Reason{Code: code, Subject: subject, Text: text}, waits)
}

// OfFailure is OfWait for the error of an endpoint.
func OfFailure(code, subject, text string) Reason {
	return classify(Reason{Code: code, Subject: subject, Text: text}, failures)
}

// OfFailover is OfSuspension for a group's move after a failure.
func OfFailover(code, text string) Reason { return classify(Reason{Code: code, Text: text}, failovers) }
