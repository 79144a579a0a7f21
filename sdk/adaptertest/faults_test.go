package adaptertest_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// database is a server with named tables of versioned rows. It serves any number of JSON requests
// per connection.
type database struct {
	mu      sync.Mutex
	version int
	tables  map[string]map[string]row
}

type row struct {
	Name    string
	Version int
	Content []byte
	Size    int
}

type query struct {
	Verb, Table, To string
	Row             row
}

func (d *database) run(q query) (rows []row) {
	d.mu.Lock()
	defer d.mu.Unlock()
	table := d.tables[q.Table]
	found, ok := table[q.Row.Name]
	switch {
	case q.Verb == "list":
		for _, name := range slices.Sorted(maps.Keys(table)) {
			rows = append(rows, row{Name: name, Version: table[name].Version, Size: len(table[name].Content)})
		}
		return rows
	case q.Verb == "put":
		d.version++
		table[q.Row.Name] = row{Name: q.Row.Name, Version: d.version, Content: q.Row.Content}
		return nil
	case !ok || q.Row.Version != 0 && q.Row.Version != found.Version:
		return nil
	case q.Verb == "move":
		d.tables[q.To][found.Name] = found
		fallthrough
	case q.Verb == "delete":
		delete(table, found.Name)
	}
	return []row{found}
}

// serve ends each reply with a row without a name.
func (d *database) serve(conn net.Conn) {
	defer conn.Close()
	for in := json.NewDecoder(conn); ; {
		var q query
		if in.Decode(&q) != nil {
			return
		}
		var out bytes.Buffer
		for _, r := range append(d.run(q), row{}) {
			_ = json.NewEncoder(&out).Encode(r)
		}
		_, _ = conn.Write(out.Bytes())
	}
}

func (d *database) names(table string) (all []string) {
	for _, r := range d.run(query{Verb: "list", Table: table}) {
		all = append(all, r.Name)
	}
	return all
}

func newDatabase(t testing.TB) (*database, *adaptertest.Proxy) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := &database{tables: map[string]map[string]row{"in": {}, "done": {}, "dead": {}, "out": {}, "staged": {}, "markers": {}}}
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			serving.Go(func() { d.serve(conn) })
		}
	})
	t.Cleanup(func() { l.Close(); serving.Wait() })
	return d, adaptertest.NewProxy(t, l.Addr().String())
}

// pooled is a source and sink that keeps one connection to a database. Broken selects its bug.
type pooled struct {
	properties
	node string

	mu     sync.Mutex
	conn   net.Conn
	in     *json.Decoder
	marked []row // settled, but not flushed
}

// ask returns the rows that it received, even after an error.
func (p *pooled) ask(ctx context.Context, q query) (rows []row, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conn == nil {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", p.Address)
		if err != nil {
			return nil, sdk.Disconnected(err)
		}
		p.conn = conn
		if p.Broken != "does not guard" {
			p.conn = sdk.Guard(context.Background(), conn)
		}
		p.in = json.NewDecoder(p.conn)
	}
	for err = json.NewEncoder(p.conn).Encode(q); err == nil; {
		var r row
		if err = p.in.Decode(&r); err == nil && r.Name == "" {
			return rows, nil
		} else if err == nil {
			rows = append(rows, r)
		}
	}
	p.conn.Close()
	p.conn = nil
	return rows, err
}

// found runs a query for one row.
func (p *pooled) found(ctx context.Context, verb, table, name string) (bool, error) {
	rows, err := p.ask(ctx, query{Verb: verb, Table: table, To: "out", Row: row{Name: name}})
	return len(rows) > 0, err
}

// unless returns err, or the wrong result if the adapter has this bug.
func (p *pooled) unless(bug string, err, wrong error) error {
	if err != nil && p.Broken == bug {
		return wrong
	}
	return err
}

func (p *pooled) Close() error {
	if p.conn != nil {
		p.conn.Close()
	}
	return nil
}

func (p *pooled) List(ctx context.Context) (items []sdk.Item, err error) {
	rows, err := p.ask(ctx, query{Verb: "list", Table: "in"})
	if err != nil && (len(rows) == 0 || p.Broken != "ignores errors between rows") {
		return nil, p.unless("lists nothing after an error", err, nil)
	}
	switch p.Broken {
	case "lists one page":
		rows = rows[:min(len(rows), 100)]
	case "lists archived rows":
		done, _ := p.ask(ctx, query{Verb: "list", Table: "done"})
		rows = append(rows, done...)
	}
	for i, r := range rows {
		key := fmt.Sprint(r.Name, "|", r.Version)
		switch p.Broken {
		case "key without version":
			key = fmt.Sprint(r.Name, "|", r.Size)
		case "key is the position":
			key = fmt.Sprint(i)
		case "key with node":
			key += p.node
		case "key with position":
			key += fmt.Sprint("|", i)
		}
		items = append(items, sdk.Item{Key: key, Size: -1, Handle: r})
	}
	return items, nil
}

var errNoRow = sdk.Gone(errors.New("no such row"))

func (p *pooled) read(ctx context.Context, table string, r row) (*sdk.Content, error) {
	rows, err := p.ask(ctx, query{Verb: "get", Table: table, Row: r})
	if err != nil {
		return nil, p.unless("any read error is gone", err, errNoRow)
	}
	if len(rows) == 0 {
		return nil, errNoRow
	}
	return sdk.Body(io.NopCloser(bytes.NewReader(rows[0].Content))), nil
}

func (p *pooled) Open(ctx context.Context, it sdk.Item) (*sdk.Content, error) {
	return p.read(ctx, "in", it.Handle.(row))
}

func (p *pooled) Settle(ctx context.Context, it sdk.Item) error {
	r := it.Handle.(row)
	if p.Broken == "settle compares sizes" || p.Broken == "settle deletes by prefix" {
		rows, _ := p.ask(ctx, query{Verb: "list", Table: "in"})
		for _, other := range rows {
			if p.Broken == "settle compares sizes" && other.Name == r.Name && other.Size == r.Size {
				r = other
			} else if p.Broken == "settle deletes by prefix" && strings.HasPrefix(other.Name, r.Name+".") {
				_, _ = p.found(ctx, "delete", "in", other.Name)
			}
		}
	}
	_, err := p.ask(ctx, query{Verb: "move", Table: "in", To: "done", Row: r})
	return p.unless("settle ignores errors", err, nil)
}

// pooledBatcher settles at Flush.
type pooledBatcher struct{ *pooled }

func (b pooledBatcher) Settle(_ context.Context, it sdk.Item) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.marked = append(b.marked, it.Handle.(row))
	return nil
}

func (b pooledBatcher) Flush(ctx context.Context) (err error) {
	for _, r := range b.marked {
		err = errors.Join(err, b.pooled.Settle(ctx, sdk.Item{Handle: r}))
	}
	b.marked = nil
	return b.unless("flush ignores errors", err, nil)
}

// pooledQueue offers the rows that exist when it starts.
type pooledQueue struct{ *pooled }

func (q pooledQueue) Run(ctx context.Context, deliver sdk.Deliver) error {
	rows, err := q.ask(ctx, query{Verb: "list", Table: "in"})
	if err != nil {
		return err
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, r := range rows {
		wg.Go(func() { _, _ = deliver(ctx, q.delivery("in", r.Name)) })
	}
	<-ctx.Done()
	return nil
}

func (q pooledQueue) delivery(table, name string) sdk.Delivery {
	return sdk.Delivery{
		Item: sdk.Item{Key: name, Size: -1},
		Open: func(ctx context.Context) (*sdk.Content, error) { return q.read(ctx, table, row{Name: name}) },
		Settle: func(ctx context.Context, v sdk.Verdict) (err error) {
			if to := map[sdk.Verdict]string{sdk.Delivered: "done", sdk.Suspended: "dead"}[v]; to != table {
				_, err = q.ask(ctx, query{Verb: "move", Table: table, To: to, Row: row{Name: name}})
			}
			return q.unless("ack ignores errors", err, nil)
		},
	}
}

func (q pooledQueue) Recall(ctx context.Context, key string) (sdk.Delivery, error) {
	ok, err := q.found(ctx, "get", "dead", key)
	if err == nil && !ok {
		err = errNoRow
	}
	return q.delivery("dead", key), q.unless("any recall error is gone", err, errNoRow)
}

func (p *pooled) put(ctx context.Context, table, name string, m *sdk.Message) error {
	body, err := m.Body().Open()
	if err != nil {
		return err
	}
	defer body.Close()
	content, err := io.ReadAll(body)
	if err == nil {
		_, err = p.ask(ctx, query{Verb: "put", Table: table, Row: row{Name: name, Content: content}})
	}
	return err
}

func (p *pooled) Send(ctx context.Context, m *sdk.Message) error {
	if p.Broken == "records the ID first" {
		if seen, err := p.found(ctx, "get", "done", m.ID); seen || err != nil {
			return err
		}
		if _, err := p.ask(ctx, query{Verb: "put", Table: "done", Row: row{Name: m.ID}}); err != nil {
			return err
		}
	}
	err := p.put(ctx, "out", m.ID, m)
	if err != nil && p.Broken == "resends under a new name" {
		err = p.put(ctx, "out", m.ID+"-retry", m)
	}
	return err
}

func (p *pooled) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	ok, err := p.found(ctx, "get", "out", m.ID)
	switch {
	case ok, err != nil && p.Broken == "any probe error is arrived":
		return sdk.Arrived, nil
	case err != nil && p.Broken == "any probe error is absent":
		return sdk.Absent, nil
	}
	return sdk.Unknown, err
}

func (p *pooled) Stages() bool { return true }

func (p *pooled) Stage(ctx context.Context, m *sdk.Message) (string, error) {
	err := p.put(ctx, "staged", m.ID, m)
	if err == nil {
		_, err = p.ask(ctx, query{Verb: "put", Table: "markers", Row: row{Name: m.ID}})
	}
	return m.ID, p.unless("stage ignores errors", err, nil)
}

func (p *pooled) Publish(ctx context.Context, _ *sdk.Message, receipt string, repeated bool) (sdk.Publication, error) {
	ok, err := p.found(ctx, "move", "staged", receipt)
	if err == nil && !ok && !repeated {
		return sdk.Publication{}, sdk.Permanent(errors.New("not staged"))
	}
	if err == nil && !ok {
		ok, err = p.found(ctx, "get", "markers", receipt)
	}
	if err != nil || !ok {
		return sdk.Publication{Arrival: sdk.Unknown}, p.unless("any publish error is permanent", err, sdk.Permanent(err))
	}
	return sdk.Publication{Arrival: sdk.Arrived}, nil
}

func (p *pooled) Abort(ctx context.Context, receipt string) (sdk.Arrival, error) {
	removed := false
	_, err := p.found(ctx, "delete", "markers", receipt)
	if err == nil {
		removed, err = p.found(ctx, "delete", "staged", receipt)
	}
	if removed || err != nil && p.Broken == "any abort error is absent" {
		return sdk.Absent, nil
	}
	return sdk.Unknown, err
}

func (p *pooled) Release(ctx context.Context, receipt string) error {
	_, err := p.found(ctx, "delete", "markers", receipt)
	return p.unless("release ignores errors", err, nil)
}

// faults selects the faults that a fixture supports.
type faults struct{ outage, cuts bool }

func (f faults) of(p *adaptertest.Proxy) (proxy *adaptertest.Proxy, down, up func(testing.TB)) {
	if f.cuts {
		proxy = p
	}
	if f.outage {
		down, up = p.Down, p.Up
	}
	return proxy, down, up
}

func pooledSource(kind, bug string, with faults) adaptertest.SourceCase {
	receive := sdk.Polled(func(_ context.Context, p properties, env sdk.Env) (sdk.PolledSource, error) {
		if kind == "batcher" {
			return pooledBatcher{&pooled{properties: p}}, nil
		}
		return &pooled{properties: p, node: env.Node}, nil
	})
	if kind == "queue" {
		receive = sdk.Pushed(func(_ context.Context, p properties, _ sdk.Env) (sdk.PushedSource, error) {
			return pooledQueue{&pooled{properties: p}}, nil
		})
	}
	return adaptertest.SourceCase{
		Adapter: sdk.Adapter{Name: "pooled", Version: "1.0.0", Summary: "Rows, for tests.", Receive: receive},
		Recalls: kind == "queue",
		New: func(t testing.TB) adaptertest.SourceFixture {
			d, proxy := newDatabase(t)
			put := func(_ testing.TB, name string, content []byte) {
				d.run(query{Verb: "put", Table: "in", Row: row{Name: name, Content: content}})
			}
			f := adaptertest.SourceFixture{
				Properties: map[string]any{"address": proxy.Addr, "broken": bug}, Put: put, Replace: put, Rewrite: put,
				Remaining: func(testing.TB) []string { return d.names("in") },
			}
			f.Proxy, f.Down, f.Up = with.of(proxy)
			return f
		},
	}
}

func pooledSink(bug string, with faults) adaptertest.SinkCase {
	send := sdk.Sends(func(_ context.Context, p properties, _ sdk.Env) (sdk.Sink, error) {
		return &pooled{properties: p}, nil
	}, sdk.Probes())
	return adaptertest.SinkCase{
		Adapter:      sdk.Adapter{Name: "pooled", Version: "1.0.0", Summary: "Rows, for tests.", Send: send},
		Deduplicates: true, Probes: true,
		New: func(t testing.TB) adaptertest.SinkFixture {
			d, proxy := newDatabase(t)
			f := adaptertest.SinkFixture{
				Properties: map[string]any{"address": proxy.Addr, "broken": bug},
				Left:       func(testing.TB) []string { return append(d.names("staged"), d.names("markers")...) },
				Received: func(testing.TB) (all []adaptertest.Received) {
					d.mu.Lock()
					defer d.mu.Unlock()
					for name, r := range d.tables["out"] {
						all = append(all, adaptertest.Received{Name: name, Content: r.Content})
					}
					return all
				},
			}
			f.Proxy, f.Down, f.Up = with.of(proxy)
			return f
		},
	}
}

// Each check must pass for the correct adapter, and report the planted bug. A check that uses both
// outages and cuts must find the bug with either.
func TestKitFindsPlantedBugs(t *testing.T) {
	t.Parallel()
	const (
		outage, cutReads, cutSettles = "reports errors during an outage", "rejects partial reads", "settles over connections that break"
		cutSends, probe, staging     = "sends once over connections that break", "probe reports network errors", "staging reports network errors"
		rewrite, settled             = "keys change with the content", "does not list settled items"
		timesOut                     = "" // the check can only find this bug by waiting
	)
	passed := new(sync.Map)
	for _, c := range []struct{ kind, bug, check, want string }{
		{"polled", "lists nothing after an error", outage, "list omitted 3 of 3 items"},
		{"polled", "ignores errors between rows", cutReads, "list omitted"},
		{"polled", "lists one page", "lists every item", timesOut},
		{"polled", "lists archived rows", settled, "still listed"},
		{"polled", "key without version", rewrite, timesOut},
		{"polled", "key is the position", "keys are not reused", "had before"},
		{"polled", "key with node", "keys outlive a restart", "after a restart"},
		{"polled", "key with position", "settle takes only what was delivered", "do not use positions"},
		{"polled", "any read error is gone", outage, "open returned Gone"},
		{"polled", "any read error is gone", cutReads, "open returned Gone"},
		{"polled", "settle ignores errors", outage, "settle returned success"},
		{"polled", "settle ignores errors", cutSettles, "settle returned success"},
		{"polled", "settle compares sizes", rewrite, "never read"},
		{"polled", "settle deletes by prefix", settled, "items remaining"},
		{"batcher", "flush ignores errors", outage, "settle returned success"},
		{"batcher", "flush ignores errors", cutSettles, "settle returned success"},
		{"queue", "ack ignores errors", outage, "settle returned success"},
		{"queue", "ack ignores errors", cutSettles, "settle returned success"},
		{"queue", "any recall error is gone", outage, "recall returned Gone"},
		{"queue", "any recall error is gone", cutSettles, "recall returned Gone"},
		{"sink", "records the ID first", cutSends, "arrived 0 times"},
		{"sink", "resends under a new name", cutSends, "arrived 2 times"},
		{"sink", "does not guard", "stops in the middle when the lease ends", "should not have arrived"},
		{"sink", "any probe error is arrived", probe, "probe returned Arrived"},
		{"sink", "any probe error is absent", probe, "probe returned Absent"},
		{"sink", "stage ignores errors", staging, "arrived 0 times"},
		{"sink", "any publish error is permanent", staging, "publish returned a permanent error"},
		{"sink", "any abort error is absent", staging, "could still be published"},
		{"sink", "release ignores errors", staging, "the destination still has"},
	} {
		try := func(t *testing.T, bug string, with faults) adaptertest.Outcome {
			source := pooledSource(c.kind, bug, with)
			source.Timeout = 5 * time.Minute // an outage waits for a fraction of it
			if bug != "" && c.want == timesOut {
				source.Timeout = 500 * time.Millisecond
			}
			checks := adaptertest.SourceChecks(source)
			if c.kind == "sink" {
				checks = adaptertest.SinkChecks(pooledSink(bug, with))
			}
			return checks[slices.IndexFunc(checks, func(k adaptertest.Check) bool { return k.Name == c.check })].Try(t.Context())
		}
		t.Run(c.bug+"/"+c.check, func(t *testing.T) {
			if runtime.GOOS == "windows" && c.bug == "does not guard" {
				t.Skip("the check needs named pipes")
			}
			t.Parallel()
			all := []faults{{outage: true, cuts: true}}
			if _, done := passed.LoadOrStore(c.kind+c.check, true); !done {
				if got := try(t, "", all[0]); got.Skipped != "" || len(got.Problems) > 0 {
					t.Errorf("correct adapter: %+v", got)
				}
			}
			if c.check == probe || c.check == staging {
				all = []faults{{outage: true}, {cuts: true}}
			}
			for _, with := range all {
				if got := try(t, c.bug, with); len(got.Problems) == 0 || !strings.Contains(got.Problems[0], c.want) {
					t.Errorf("with %+v: got %+v, want a problem with %q", with, got, c.want)
				}
			}
		})
	}
}
