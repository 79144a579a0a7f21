// Package audit describes the events that record who did what when the ledger does not change, such as a
// sign-in or an export. The API's server records a request's event before it sends the response. These
// events are only in the journal and in the log.
package audit

import (
	"context"
	"strings"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Kinds of events.
const (
	SignedIn           = "signed-in"
	SignedOut          = "signed-out"
	SignInRefused      = "sign-in-refused"
	Exported           = "exported"
	JournalRead        = "journal-read"
	MessagesRetried    = "messages-retried"
	NotificationTested = "notification-tested"
)

// Event is what a caller did. It must have no secrets, search values, properties or error texts, because
// the journal is never erased.
type Event struct {
	Kind    string
	Subject apitypes.EventSubject
	Text    string
	// User names the caller of a page that needs no authentication, if it has identified one.
	User string
}

// SignIn returns the event of a sign-in to the web console. role may be "".
func SignIn(user, role string, applicationRights []string) Event {
	rights := strings.TrimSpace(role + " " + strings.Join(applicationRights, " "))
	return Event{Kind: SignedIn, User: user, Text: "web console, as " + rights}
}

// Pending holds a request's event until it is recorded. Safe for concurrent use.
type Pending struct{ event atomic.Pointer[Event] }

type pendingKey struct{}

// WithPending returns the context of a request, in which [Note] stores an event in p.
func WithPending(ctx context.Context, p *Pending) context.Context {
	return context.WithValue(ctx, pendingKey{}, p)
}

// Note sets the event of a request, unless it has one already. It does nothing outside a request.
func Note(ctx context.Context, e Event) {
	if p, ok := ctx.Value(pendingKey{}).(*Pending); ok {
		p.event.CompareAndSwap(nil, &e)
	}
}

// Take removes the event and returns it, or nil.
func (p *Pending) Take() *Event { return p.event.Swap(nil) }
