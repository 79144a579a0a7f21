// Package objecttest has the tests that both object storage adapters run against their servers.
package objecttest

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// Properties are the properties of an endpoint.
type Properties = map[string]any

// Suite is an adapter and its server.
type Suite struct {
	Adapter sdk.Adapter
	Service objects.Service
	// Address is the server's, and Store is connected to it. Without an address, no faults are injected.
	Address string
	Store   objects.Store
	// Login returns the properties that connect to the server through an address.
	Login func(address string) Properties
	// Account, if set, returns credentials with only the permissions that the guide lists for a task.
	Account func(t testing.TB, task string) Properties
	// Root is the prefix of every key that the tests use.
	Root string
}

// as returns a suite whose endpoints may only do the task.
func (s Suite) as(t testing.TB, task string) Suite {
	if s.Account != nil {
		login, account := s.Login, s.Account(t, task)
		s.Login = func(address string) Properties { return With(login(address), account) }
	}
	return s
}

// With returns the union of two sets of properties.
func With(base, more Properties) Properties {
	all := maps.Clone(base)
	maps.Copy(all, more)
	return all
}

// Decode validates properties.
func Decode[P any](properties Properties) (P, error) {
	data, _ := json.Marshal(properties) // only plain values
	return sdk.DecodeProperties[P](data)
}

// Check fails the test after an error.
func Check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// folder is one test's prefix.
type folder struct {
	Suite
	prefix   string
	contents map[string][]byte // by ETag
}

func (s Suite) folder() folder {
	return folder{s, s.Root + uuid.NewString() + "/", map[string][]byte{}}
}

func (f folder) properties(address string, more Properties) Properties {
	return With(With(f.Login(address), Properties{"directory": f.prefix}), more)
}

func (f folder) put(t testing.TB, name string, content []byte) {
	Check(t, f.Store.Put(t.Context(), objects.Write{Key: f.prefix + name}, content))
}

// putInOwnSecond lets times in whole seconds show the order of objects.
func (f folder) putInOwnSecond(t testing.TB, name string, content []byte) {
	f.put(t, name, content)
	second := time.Now().Unix()
	await.Until(t, "the next second", func() bool { return time.Now().Unix() > second })
}

func (f folder) replace(t testing.TB, name string, content []byte) {
	old, _ := f.Store.Stat(t.Context(), f.prefix+name) // may be missing
	Check(t, f.Store.Put(t.Context(), objects.Write{Key: f.prefix + name, Replaces: old.ETag}, content))
}

func (f folder) list(t testing.TB) (all []objects.Object) {
	Check(t, f.Store.List(context.Background(), f.prefix, func(o objects.Object) {
		if !o.Directory {
			all = append(all, o)
		}
	}))
	return all
}

func (f folder) names(t testing.TB) (names []string) {
	for _, o := range f.list(t) {
		names = append(names, strings.TrimPrefix(o.Key, f.prefix))
	}
	return names
}

func (f folder) received(t testing.TB) (all []adaptertest.Received) {
	for _, o := range f.list(t) {
		if f.contents[o.ETag] == nil {
			body, _, err := f.Store.Get(t.Context(), o.Key, o.ETag, 0)
			Check(t, err)
			f.contents[o.ETag], err = io.ReadAll(body)
			Check(t, err)
			Check(t, body.Close())
		}
		all = append(all, adaptertest.Received{Name: o.Key, Content: f.contents[o.ETag]})
	}
	return all
}

func (f folder) take(t testing.TB) {
	for _, o := range f.list(t) {
		Check(t, f.Store.Delete(t.Context(), o.Key, ""))
	}
}

// uploads returns the uploads that can be aborted. On Azure, those are only the markers.
func (f folder) uploads(t testing.TB) (all []objects.Upload) {
	prefix := f.prefix
	if f.Service.DiscardsUploads {
		prefix += files.TemporaryPrefix
	}
	add := func(u objects.Upload) {
		if strings.HasPrefix(u.Key, prefix) {
			all = append(all, u)
		}
	}
	Check(t, f.Store.Uploads(t.Context(), prefix, add))
	if len(all) == 0 && !f.Service.DiscardsUploads { // MinIO lists the uploads of one key or of the whole bucket
		if err := f.Store.Uploads(t.Context(), "", add); !errors.Is(err, fs.ErrPermission) {
			Check(t, err)
		}
	}
	return all
}

func (f folder) left(t testing.TB) (keys []string) {
	for _, u := range f.uploads(t) {
		keys = append(keys, u.Key)
	}
	return keys
}

func (f folder) cleanUp(t testing.TB) {
	for _, u := range f.uploads(t) {
		Check(t, f.Store.Abort(t.Context(), u))
	}
}

// route leads to the server through a proxy. Its zero value is a direct connection.
type route struct {
	address  string
	proxy    *adaptertest.Proxy
	down, up func(testing.TB)
}

func (s Suite) newRoute(t testing.TB) route {
	if s.Address == "" {
		return route{}
	}
	p := adaptertest.NewProxy(t, s.Address)
	return route{p.Addr, p, p.Down, p.Up}
}

// Conformance runs the conformance kit.
func (s Suite) Conformance(t *testing.T) {
	for name, more := range map[string]Properties{
		"delete": {}, "keep": {"after_delivery": "keep"}, "move": {"after_delivery": "move", "move_to": "done/{{now:2006}}"},
	} {
		t.Run(name, func(t *testing.T) {
			s := s.as(t, "Receive and "+name)
			c := adaptertest.SourceCase{
				Adapter: s.Adapter, Concurrent: true, Ordered: name == "move", NameProperty: s.Adapter.Name + ".name", Kept: name == "keep", Timeout: time.Minute,
				Names:         []string{"with space.txt", " leading.txt", "größe 中文.txt", "a+b&c=d.txt", "100%25.txt", "what?#.txt", "a..b"},
				SecondProcess: true,
				New: func(t testing.TB) adaptertest.SourceFixture {
					f, p := s.folder(), s.newRoute(t)
					put := f.put
					return adaptertest.SourceFixture{
						MakeOrdered: func(testing.TB) { put = f.putInOwnSecond },
						Put:         func(t testing.TB, name string, content []byte) { put(t, name, content) },
						Properties:  f.properties(p.address, With(more, Properties{"stable_for": "0s"})),
						Replace:     f.replace, Rewrite: f.replace, Remaining: f.names, Proxy: p.proxy, Down: p.down, Up: p.up,
					}
				},
			}
			if name != "delete" || s.Service.DiscardsUploads { // Azure's pages of 5,000 are tested with a mock
				c.ListingSize = 20
			}
			adaptertest.Source(t, c)
		})
	}
	t.Run("send", func(t *testing.T) {
		s := s.as(t, "Send")
		adaptertest.Sink(t, adaptertest.SinkCase{
			Adapter: s.Adapter, Concurrent: true, DeliveryIDs: true, Deduplicates: true, Probes: true, Timeout: time.Minute,
			Sizes: []int{0, 1, 300_000, 8<<20 + 1},
			New: func(t testing.TB) adaptertest.SinkFixture {
				f, p := s.folder(), s.newRoute(t)
				return adaptertest.SinkFixture{
					Properties: f.properties(p.address, nil), SameName: f.properties(p.address, Properties{"name": "orders.edi"}),
					Received: f.received, Take: f.take, Left: f.left, CleanUp: f.cleanUp, Proxy: p.proxy, Down: p.down, Up: p.up,
				}
			},
		})
	})
}
