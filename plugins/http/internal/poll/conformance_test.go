package poll

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// observed reports settles, which leave no trace on the server.
type observed struct {
	sdk.PolledSource
	settled func(key string)
}

func (o observed) Settle(ctx context.Context, item sdk.Item) error {
	err := o.PolledSource.Settle(ctx, item)
	if err == nil {
		o.settled(item.Context[keyProperty])
	}
	return err
}

func TestConformance(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
	var observers sync.Map // by URL
	adapter := sdk.Adapter{Name: "http-poll", Version: "0.1.0", Summary: "Polls a URL.", Context: Context,
		Receive: sdk.Polled(func(ctx context.Context, p properties, env sdk.Env) (sdk.PolledSource, error) {
			s, err := open(ctx, p, env)
			if adaptertest.InSecondProcess() { // it has no observers, and settles nothing
				return s, err
			}
			settled, _ := observers.Load(p.URL)
			return observed{s, settled.(func(string))}, err
		})}
	for name, resume := range map[string]bool{"collection": false, "feed": true} {
		fixture := func(t testing.TB) adaptertest.SourceFixture {
			a, names := &api{size: 15}, map[string]string{}
			proxy := adaptertest.NewProxy(t, strings.TrimPrefix(serve(t, a.ServeHTTP), "http://"))
			observers.Store("http://"+proxy.Addr, func(key string) { a.with(func() { delete(names, key) }) })
			return adaptertest.SourceFixture{
				Properties: paged("http://"+proxy.Addr, "link", resume), Proxy: proxy, Down: proxy.Down, Up: proxy.Up,
				Put: func(_ testing.TB, name string, content []byte) {
					a.with(func() {
						a.grow(1)
						a.rows[a.last-1].Content, names[strconv.Itoa(a.last)] = content, name
					})
				},
				Remaining: func(testing.TB) (left []string) {
					a.with(func() { left = slices.Collect(maps.Values(names)) })
					return left
				},
			}
		}
		t.Run(name, func(t *testing.T) {
			adaptertest.Source(t, adaptertest.SourceCase{
				Adapter: adapter, New: fixture, Kept: !resume, Immutable: true, Ordered: true, Concurrent: true, SecondProcess: true,
				Content: func(_ testing.TB, parts []adaptertest.Part) []byte {
					var r row
					must(0, json.Unmarshal(parts[0].Content, &r))
					return r.Content
				},
			})
		})
	}
}
