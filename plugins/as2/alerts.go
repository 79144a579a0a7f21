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
)

const (
	alertLifetime  = 24 * time.Hour
	maxAlertsShown = 5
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

// alerts holds the latest problems of each partner. Anyone who can reach the port can cause some of
// them, so the log is throttled and the SDK polls the text.
type alerts struct {
	log      *slog.Logger
	logLimit *rate.Limiter

	mu     sync.Mutex
	active map[alertKey]alert
}

func newAlerts(log *slog.Logger) *alerts {
	return &alerts{log: log, logLimit: rate.NewLimiter(rate.Every(time.Second), logBurst), active: map[alertKey]alert{}}
}

func (a *alerts) raise(key alertKey, lifetime time.Duration, text string) {
	if key.Kind == lostMDN || a.logLimit.Allow() {
		a.log.Warn("AS2 exchange failed", "error", text)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.active[key] = alert{text, time.Now().Add(lifetime)}
}

func (a *alerts) clear(key alertKey) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.active, key)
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
		texts = append(texts[:maxAlertsShown], fmt.Sprintf("the log has %d more", more))
	}
	return strings.Join(texts, "; ")
}
