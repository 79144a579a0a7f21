package queues

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/config"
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
	list := soleReaderList{path: path, usageOf: func(d *config.Deployment) usage { return usageOf(d, nil, q.lookupFor(d)) }}
	for pause.For(ctx, soleReadersInterval) {
		list.update(q.deployment(), time.Now())
	}
}

// incompleteInterval is how often an incomplete list is rebuilt. A node that has just started may not
// have loaded its adapters yet.
const incompleteInterval = time.Second

// soleReaderList is the file that lists the sole readers.
type soleReaderList struct {
	path    string
	usageOf func(*config.Deployment) usage

	published  *config.Deployment
	incomplete bool
	writtenAt  time.Time
}

func (l *soleReaderList) update(d *config.Deployment, now time.Time) {
	retry := l.incomplete && now.Sub(l.writtenAt) >= incompleteInterval
	if d == l.published && !retry {
		return
	}
	u := l.usageOf(d)
	data, err := json.Marshal(u.soleReaders())
	if err == nil && os.WriteFile(l.path, data, 0o600) == nil { // the directory may not exist yet
		l.published = d
		l.incomplete = u.incomplete
		l.writtenAt = now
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
