package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/plugins/fairlead-batch/internal/layout"
	"github.com/fairlead-io/fairlead/sdk"
)

type source struct{ *sharedStore }

func (all *stores) openSource(_ context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	s := all.acquire(p.Store)
	if !env.Examining {
		s.source.Store(&env)
	}
	return source{s}, nil
}

func (s source) List(ctx context.Context) ([]sdk.Item, error) {
	closed, err := s.store.Closed(ctx)
	if err != nil {
		return nil, sdk.Unreached(err)
	}
	items := make([]sdk.Item, len(closed))
	for i, b := range closed {
		id := b.ID
		if b.Reason == batchstore.ByRestore { // its file must not replace the complete one
			id += "-restored"
		}
		items[i] = sdk.Item{Key: b.ID, Size: b.Bytes, Arrived: b.Closed, Restored: b.Restored, Handle: b, Context: map[string]string{
			"batch.id": id, "batch.name": appname.Local(s.name) + "-" + id + layout.Extension(b.Envelope.Format),
			"batch.group": b.Group, "batch.date": b.Date, "batch.count": strconv.Itoa(b.Count),
			"batch.opened": b.Opened.Format(time.RFC3339), "batch.closed": b.Closed.Format(time.RFC3339), "batch.reason": b.Reason,
		}}
		items[i].Record = "group:" + b.Group // a later batch may have corrections of this one's messages
		if b.Envelope.Format == layout.Zip {
			items[i].Size = -1
		}
	}
	return items, nil
}

func (s source) Open(ctx context.Context, item sdk.Item) (*sdk.Content, error) {
	b := item.Handle.(batchstore.Batch)
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	var writing sync.WaitGroup
	writing.Go(func() { w.CloseWithError(s.write(ctx, w, b)) })
	return &sdk.Content{
		Parts: func(yield func(sdk.Part, error) bool) {
			yield(sdk.Part{Name: item.Context["batch.name"], ContentType: layout.ContentType(b.Envelope.Format), Reader: r}, nil)
		},
		Close: func() error {
			defer writing.Wait()
			cancel()
			return r.Close()
		},
	}, nil
}

func (s source) write(ctx context.Context, to io.Writer, b batchstore.Batch) error {
	file := layout.NewFile(to, b.Envelope, b.Closed)
	switch err := s.store.Read(ctx, b, file.Next); {
	case errors.Is(err, batchstore.ErrDamaged):
		return sdk.Permanent(err)
	case err != nil:
		return sdk.Unreached(fmt.Errorf("read batch %s from the queue servers: %w", b.ID, err))
	}
	return file.Close()
}

func (s source) Settle(ctx context.Context, item sdk.Item) error {
	return sdk.Unreached(s.store.Remove(ctx, item.Key))
}
