package alerts

import (
	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

var everyone = []string{apitypes.EveryApplication}

// Audience returns the applications that an alert concerns: the one that owns its subject, or else
// those that it lists. The alert's text must be fit for all of them to read.
func Audience(kind, name string, listed []string) *apitypes.Audience {
	switch kind {
	case "host", "location", "port":
		return apitypes.AudienceOf(appname.Of(name))
	case "application":
		return apitypes.AudienceOf(name)
	}
	return apitypes.AudienceOf(listed...)
}

// Affects reports whether an alert belongs in a view of one application. That includes the alerts
// about nodes and the whole cluster, so it is not an access check.
func Affects(a api.Attention, application string) bool {
	audience := Audience(a.Kind, a.Name, a.Applications.Names()) // older nodes list none
	return audience == nil || a.Kind == "node" || audience.Has(application)
}

// usersOf returns the applications that use a queue or batch store.
func (l *list) usersOf(queue string) []string {
	if store, ok := batchstore.StoreOf(queue); ok {
		return []string{appname.Of(store)}
	}
	if l.facts.QueueUsers == nil {
		return nil
	}
	return l.facts.QueueUsers(queue)
}

// usersOfAnyQueue returns the applications that have data on the queue servers.
func (l *list) usersOfAnyQueue() (applications []string) {
	for _, q := range queuesOf(l.s.Nodes) {
		applications = append(applications, l.usersOf(q.Name)...)
	}
	return applications
}
