package main

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
)

const (
	alertLifetime  = 24 * time.Hour
	maxAlertsShown = 5
	maxRefusals    = 100 // for each partner
	logBurst       = 20
)

// alertKind is stored in checkpoints, so its values must not change.
type alertKind int

const (
	refusedMessage alertKind = iota
	delayedMDN
	lostMDN
	failedArchive
	unsavedMDN
)

type alertKey struct {
	Kind alertKind
	// Partner is a configured name or "", which limits the number of alerts.
	Partner string
}

type alert struct {
	Text    string
	Expires time.Time
}

type refusedAlert struct {
	alert
	messageID string
}

// alerts holds the latest problems of each partner. Anyone who can reach the port can cause some of
// them, so the log is throttled and the SDK polls the text.
type alerts struct {
	log      *slog.Logger
	logLimit *rate.Limiter

	mu     sync.Mutex
	active map[alertKey]alert
	// refusals are the refused messages of known partners, oldest first.
	refusals map[string][]refusedAlert
}

func newAlerts(log *slog.Logger) *alerts {
	return &alerts{log: log, logLimit: rate.NewLimiter(rate.Every(time.Second), logBurst), active: map[alertKey]alert{}, refusals: map[string][]refusedAlert{}}
}

func (a *alerts) raise(key alertKey, lifetime time.Duration, text string) alert {
	if key.Kind == lostMDN || a.logLimit.Allow() {
		a.log.Warn("AS2 exchange failed", "error", text)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.active[key] = alert{pastevent.Warning(time.Now(), text), time.Now().Add(lifetime)}
	return a.active[key]
}

func (a *alerts) clear(key alertKey) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.active, key)
}

// refused raises a partner's alert until all of its refused messages have been accepted, or have expired.
func (a *alerts) refused(partner, messageID, text string) {
	raised := a.raise(alertKey{refusedMessage, partner}, alertLifetime, text)
	a.mu.Lock()
	defer a.mu.Unlock()
	others := a.otherRefusalsLocked(partner, messageID)
	others = others[:min(len(others), maxRefusals-1)]
	a.refusals[partner] = append(others, refusedAlert{raised, messageID})
}

// accepted removes one message from its partner's alert.
func (a *alerts) accepted(partner, messageID string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	key := alertKey{refusedMessage, partner}
	others := a.otherRefusalsLocked(partner, messageID)
	a.refusals[partner] = others
	delete(a.active, key)
	if len(others) > 0 {
		a.active[key] = others[len(others)-1].alert
	}
}

func (a *alerts) otherRefusalsLocked(partner, messageID string) []refusedAlert {
	return slices.DeleteFunc(a.refusals[partner], func(r refusedAlert) bool { return r.messageID == messageID || time.Now().After(r.Expires) })
}

// lasting returns the alerts that neither a restart nor a deployment resolves.
func (a *alerts) lasting() map[alertKey]alert {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := maps.Clone(a.active)
	maps.DeleteFunc(all, func(key alertKey, _ alert) bool { return key.Kind != lostMDN && key.Kind != failedArchive })
	return all
}

func (a *alerts) restore(saved map[alertKey]alert) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.Copy(a.active, saved)
}

func (a *alerts) text() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.active, func(_ alertKey, old alert) bool { return time.Now().After(old.Expires) })
	var texts []string
	for _, active := range a.active {
		texts = append(texts, active.Text)
	}
	slices.Sort(texts)
	if more := len(texts) - maxAlertsShown; more > 0 {
		texts = texts[more:] // they start with their times, so these are the latest
		texts[0] += fmt.Sprintf("; the log has %d more", more)
	}
	return strings.Join(texts, pastevent.Separator)
}
