package queues

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// soleReadersInterval is how often the deployment is checked. It is shorter than the time for which
// an adapter leaves another client's message alone.
const soleReadersInterval = 100 * time.Millisecond

// publishSoleReaders keeps the list of sole readers current until ctx is done. Adapters treat a
// missing or partly written list as empty.
func (q *Queues) publishSoleReaders(ctx context.Context, accessFile string) {
	path := queuestore.SoleReadersFile(accessFile)
	_ = os.Remove(path)
	defer os.Remove(path)
	var current, published *config.Deployment
	for pause.For(ctx, soleReadersInterval) {
		q.cfg.Deployed.View(func(s *pb.State) { current = q.cfg.Deployed.Of(s) })
		if current == published {
			continue
		}
		data, err := json.Marshal(usageOf(current, nil, q.lookupFor(current)).soleReaders())
		if err == nil && os.WriteFile(path, data, 0o600) == nil { // the directory may not exist yet
			published = current
		}
	}
}

// soleReaders returns the locations that are certain to have their reader to themselves.
func (u usage) soleReaders() (all []queuestore.SoleReader) {
	for key, users := range u.readers {
		if !u.incomplete && len(users.locations) == 1 && key[1] != queuestore.AppReader {
			all = append(all, queuestore.SoleReader{Location: users.locations[0], Queue: key[0], Reader: key[1]})
		}
	}
	return all
}
