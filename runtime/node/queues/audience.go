package queues

import (
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// Users returns a function that lists the applications that use a stream, possibly with repeats.
// The function examines the deployment only once, so it serves one request.
func (q *Queues) Users() func(stream string) []string {
	usage := sync.OnceValue(q.usage)
	return func(stream string) (applications []string) {
		if stream == queueserver.ContentStream {
			return contentUsers(q.deployment())
		}
		u := usage()
		q.cfg.Deployed.View(func(s *pb.State) { applications = u.applications(stream, s) })
		return applications
	}
}

// Readers returns a function that lists the locations that read a port's embedded queue. Like that of
// Users, it serves one request.
func (q *Queues) Readers() func(port string) []string {
	usage := sync.OnceValue(q.usage)
	return func(port string) []string {
		for _, users := range usage().queues {
			if slices.Contains(users.ports, port) {
				return users.locations
			}
		}
		return nil
	}
}

// applications returns those with an endpoint on a queue or a grant for it. A grant counts because
// the application's messages can outlast its endpoints.
func (u usage) applications(stream string, s *pb.State) (names []string) {
	queue := strings.TrimSuffix(stream, queuestore.DeadSuffix)
	for _, endpoint := range slices.Concat(u.queues[queue].ports, u.queues[queue].locations) {
		names = append(names, appname.Of(endpoint))
	}
	for application, g := range s.GetGrants() {
		granted := grants.Set(g.GetEntries())
		if granted.Allows(grants.Queue, queue+":get") || granted.Allows(grants.Queue, queue+":put") {
			names = append(names, application)
		}
	}
	return names
}

// contentUsers returns the applications that replicate content. d may be nil.
func contentUsers(d *config.Deployment) (applications []string) {
	if d == nil {
		return nil
	}
	for name, l := range d.ReceiveLocations {
		if l.Keep == config.KeepCluster {
			applications = append(applications, appname.Of(name))
		}
	}
	return applications
}
