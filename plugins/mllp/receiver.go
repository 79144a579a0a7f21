package main

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// holdTime is how long messages that ask for no ACK wait after one of them got none. Otherwise
	// a silent receiver would get every message once per retry.
	holdTime = 10 * time.Minute
	// alertTime is the minimum duration of an alert about a message that already counts as delivered.
	alertTime = 24 * time.Hour
)

var errHeld = errors.New("the receiver does not confirm messages that ask for no ACK, so they are held; " + unconfirmedRemedy)

// receiverState tracks how a port's receiver acknowledges, across connections, and raises the
// port's alert. Safe for concurrent use.
type receiverState struct {
	log  *slog.Logger
	warn func(text string)

	mu sync.Mutex
	// alwaysACKs means that a message that asked for no ACK got one.
	alwaysACKs bool
	heldUntil  time.Time
	// Whether an application ACK has ever followed a CA, and whether a wait for one has timed out.
	gotApplicationACK, timedOut bool
	held, missing, refused      alert
	shown                       string
}

type alert struct {
	text string
	at   time.Time
}

func pastEvent(text string) alert { return alert{pastevent.Warning(time.Now(), text), time.Now()} }

// update applies a change and refreshes the alert.
func (r *receiverState) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
	var texts []string
	for _, a := range []alert{r.refused, r.missing, r.held} {
		if a.text != "" && time.Since(a.at) < alertTime {
			texts = append(texts, a.text)
		}
	}
	if text := strings.Join(texts, pastevent.Separator); text != r.shown {
		r.shown = text
		r.warn(text)
	}
}

// admit returns an error if a message must wait. silent means that it asks for no positive ACK.
func (r *receiverState) admit(silent bool) (err error) {
	r.update(func() {
		if silent && time.Now().Before(r.heldUntil) {
			err = sdk.Busy(errHeld)
		}
	})
	return err
}

func (r *receiverState) noteUnconfirmed() {
	r.update(func() {
		if !r.alwaysACKs {
			r.heldUntil = time.Now().Add(holdTime)
		}
	})
}

func (r *receiverState) noteUnrequestedACK() {
	r.update(func() { r.alwaysACKs, r.held = true, alert{} })
}

// noteCheck ends the hold if an outage explains the missing ACK, and otherwise reports the hold.
func (r *receiverState) noteCheck(reachable bool) {
	r.update(func() {
		if !reachable {
			r.heldUntil, r.held = time.Time{}, alert{}
		} else if time.Now().Before(r.heldUntil) {
			r.held = alert{errHeld.Error(), time.Now()}
		}
	})
}

// onlyCommits reports whether waiting in full for application ACKs would only stall the port.
func (r *receiverState) onlyCommits() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.timedOut && !r.gotApplicationACK
}

func (r *receiverState) noteApplicationACK() { r.update(func() { r.gotApplicationACK = true }) }

func (r *receiverState) noteMissingApplicationACK(controlID string, timedOut bool) {
	r.log.Warn("message counts as delivered after CA, without its application ACK", "control_id", printable(controlID))
	r.update(func() {
		r.timedOut = r.timedOut || timedOut
		r.missing = pastEvent("messages got CA but not the application ACK that MSH-16 asks for, and count as delivered; " +
			"check the logged control IDs at the receiver, or set application_ack: ignore if CA is enough")
	})
}

func (r *receiverState) noteLateRefusal(a *ack) {
	r.log.Error("the receiver refused a message that already counts as delivered", "control_id", printable(a.controlID), "code", a.code, "reason", a.reason())
	r.update(func() {
		r.refused = pastEvent(fmt.Sprintf("the receiver answered %s %q for control ID %q after it had accepted the message; correct and resend it, and check the log for others",
			a.code, a.reason(), printable(a.controlID)))
	})
}
