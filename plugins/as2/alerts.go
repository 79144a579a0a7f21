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

type alertKind int

const (
	refusedMessage alertKind = iota
	delayedMDN
	lostMDN
	failedArchive
)

type alertKey struct {
	kind alertKind
	// partner is a configured name or "", which limits the number of alerts.
	partner string
}

type alert struct {
	text    string
	expires time.Time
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
	if key.kind == lostMDN || a.logLimit.Allow() {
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

// inherit takes over the alerts that a change of the configuration cannot resolve.
func (a *alerts) inherit(from *alerts) {
	from.mu.Lock()
	old := maps.Clone(from.active)
	from.mu.Unlock()
	maps.DeleteFunc(old, func(key alertKey, _ alert) bool { return key.kind == refusedMessage })
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.Copy(a.active, old)
}

func (a *alerts) text() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.active, func(_ alertKey, old alert) bool { return time.Now().After(old.expires) })
	var texts []string
	for _, active := range a.active {
		texts = append(texts, active.text)
	}
	slices.Sort(texts)
	if more := len(texts) - maxAlertsShown; more > 0 {
		texts = append(texts[:maxAlertsShown], fmt.Sprintf("the log has %d more", more))
	}
	return strings.Join(texts, "; ")
}
