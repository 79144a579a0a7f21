package objecttest

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// Endpoint is the name of the endpoint that [Start] opens.
const Endpoint = "test"

// Start runs an adapter with one endpoint.
func Start(t *testing.T, a sdk.Adapter, receive bool, p Properties) *adaptertest.Handler {
	if receive {
		p = With(p, Properties{"stable_for": "0s"})
	}
	h := adaptertest.Start(t, a, adaptertest.Endpoint{Name: Endpoint, Receive: receive, Properties: p})
	h.SetTimeout(time.Minute)
	return h
}

// Mock serves requests on loopback, and returns its address.
func Mock(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// Equal compares the default formats of two values.
func Equal(t *testing.T, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// Behavior tests the cases that the conformance kit does not know.
func (s Suite) Behavior(t *testing.T) {
	for name, test := range map[string]func(folder, *testing.T){
		"if_exists": folder.ifExists, "attributes": folder.attributes, "overtaken upload": folder.overtaken,
		"inference": folder.inference, "two owners with one name": folder.oneName, "batch marker": folder.batch,
		"cleanup": folder.cleanup, "write test": folder.writeTest, "replaced before its delete": folder.replacedLate,
		"interrupted move": folder.interruptedMove, "identical upload": folder.identical, "done file": folder.doneFile,
		"examine a location": folder.examineLocation, "move a sent object": folder.moveSent, "weak ETag": folder.weakETag,
		"retried move with the time": folder.retriedMove, "write only": folder.writeOnly, "missing permission": folder.missingPermission,
		"deep prefix": folder.deepPrefix,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := s.folder()
			f.prefix += "ä b+c/"
			test(f, t)
		})
	}
}

type port interface {
	sdk.BatchStager
	sdk.Prober
}

// port returns a sink without any memory, like that of a new owner.
func (f folder) port(t *testing.T, more Properties) port {
	p, err := Decode[objects.Port](With(Properties{"directory": f.prefix}, more))
	Check(t, err)
	return f.Service.NewSink(p, f.Store, sdk.Env{MaxInFlight: 1, Log: slog.New(slog.DiscardHandler)}).(port)
}

func message(content string) *sdk.Message {
	id := uuid.Must(uuid.NewV7()).String()
	return &sdk.Message{ID: id, Context: map[string]string{"fairlead.id": id}, Parts: []sdk.MessagePart{sdk.InlinePart("", "", []byte(content))}}
}

func stage(t *testing.T, k port, m *sdk.Message) string {
	t.Helper()
	receipt, err := k.Stage(t.Context(), m)
	Check(t, err)
	m.Attempted = true
	return receipt
}

func publish(t *testing.T, k port, m *sdk.Message, receipt string, repeated bool, want sdk.Arrival) {
	t.Helper()
	got, err := k.Publish(t.Context(), m, receipt, repeated)
	Check(t, err)
	Equal(t, got.Arrival, want)
}

func deliver(t *testing.T, k port, m *sdk.Message) {
	t.Helper()
	receipt := stage(t, k, m)
	publish(t, k, m, receipt, false, sdk.Arrived)
	Check(t, k.Release(t.Context(), receipt))
}

func (f folder) has(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, r := range f.received(t) {
		got = append(got, string(r.Content))
	}
	slices.Sort(got)
	Equal(t, got, want)
}

var fixedName = Properties{"name": "a.txt"}

func (f folder) ifExists(t *testing.T) {
	f.put(t, "a.txt", []byte("theirs"))
	_, err := f.port(t, With(fixedName, Properties{"if_exists": "fail"})).Stage(t.Context(), message("failed"))
	Equal(t, err != nil && !sdk.IsDisconnected(err) && !sdk.IsPermanent(err), true)
	deliver(t, f.port(t, With(fixedName, Properties{"if_exists": "rename"})), message("renamed"))
	f.has(t, "renamed", "theirs")
	k, older, newer := f.port(t, fixedName), message("older"), message("newer")
	for _, m := range []*sdk.Message{newer, older} {
		deliver(t, k, m)
		Equal(t, m.Replaced(), f.prefix+"a.txt")
	}
	f.has(t, "newer", "renamed")
}

func (f folder) attributes(t *testing.T) {
	m := message("x")
	m.Context["custom.from"] = "Müller\r\nA: b"
	deliver(t, f.port(t, Properties{"metadata": Properties{"sender": "{{custom.from}}", "a_1": "x  y", "a1": "z"}}), m)
	o, err := f.Store.Stat(t.Context(), m.Written())
	Check(t, err)
	address, answer := m.Answer()
	etag, _, _ := strings.Cut(answer, ", version ")
	Equal(t, strings.HasPrefix(address, "http") && !strings.Contains(address, "?"), true)
	Equal(t, etag, "ETag "+o.ETag)
	Equal(t, o.Metadata["sender"], "=?UTF-8?b?TcO8bGxlcg0KQTogYg==?=")
	_, err = f.port(t, Properties{"content_type": "{{custom.from}}"}).Stage(t.Context(), m)
	Equal(t, sdk.IsPermanent(err), true)
}

// overtaken changes the name of a staged message, which must then be staged again without any doubt.
func (f folder) overtaken(t *testing.T) {
	k := f.port(t, fixedName)
	write := func(t testing.TB) { f.replace(t, "a.txt", []byte("theirs")) }
	for i, change := range []func(testing.TB){write, write, f.take} {
		m := message(fmt.Sprint(i))
		receipt := stage(t, k, m)
		change(t)
		_, err := k.Publish(t.Context(), m, receipt, false)
		Equal(t, sdk.IsBusy(err), true)
		publish(t, k, m, receipt, false, sdk.Unknown)
		arrival, err := k.Probe(t.Context(), m)
		Check(t, err)
		Equal(t, arrival, sdk.Absent)
		deliver(t, k, m)
		f.has(t, fmt.Sprint(i))
	}
	Equal(t, f.left(t), "[]")
}

func (f folder) inference(t *testing.T) {
	k, m := f.port(t, nil), message("")
	receipt := stage(t, k, m)
	publish(t, k, m, receipt, false, sdk.Arrived)
	f.take(t)
	publish(t, f.port(t, nil), m, receipt, true, sdk.Arrived)
	old := regexp.MustCompile(`"started":"\d+`).ReplaceAllString(receipt, `"started":"2020`)
	publish(t, f.port(t, nil), m, old, true, sdk.Unknown)
	Equal(t, f.names(t), "[]")
}

func (f folder) oneName(t *testing.T) {
	k, first, second := f.port(t, fixedName), message("first"), message("second")
	receipt := stage(t, k, first)
	_, err := k.Stage(t.Context(), second)
	Equal(t, sdk.IsBusy(err), true)
	k, second.Attempted = f.port(t, fixedName), true
	deliver(t, k, second)
	f.take(t)
	if f.Service.DiscardsUploads {
		publish(t, k, first, receipt, true, sdk.Unknown)
		return
	}
	publish(t, k, first, receipt, true, sdk.Arrived)
	f.has(t, "first")
}

func (f folder) batch(t *testing.T) {
	k, m := f.port(t, nil), message("x")
	m.SetMarker(message("").ID)
	Check(t, k.Mark(t.Context(), m.Marker()))
	receipt := stage(t, k, m)
	published := func() bool {
		is, err := f.port(t, nil).Published(t.Context(), m.Marker(), receipt)
		Check(t, err)
		return is
	}
	Equal(t, published(), false)
	publish(t, f.port(t, nil), m, receipt, true, sdk.Arrived)
	f.take(t)
	Equal(t, published(), true)
	Check(t, k.Unmark(t.Context(), m.Marker(), receipt))
	Equal(t, published(), false)
	Equal(t, f.left(t), "[]")
}

// agedStore makes every upload look abandoned.
type agedStore struct{ objects.Store }

func (s agedStore) Uploads(ctx context.Context, prefix string, each func(objects.Upload)) error {
	return s.Store.Uploads(ctx, prefix, func(u objects.Upload) {
		u.Started = time.Now().AddDate(0, 0, -8)
		each(u)
	})
}

func (f folder) cleanup(t *testing.T) {
	_, err := f.Store.Begin(t.Context(), objects.Write{Key: f.prefix + "a.txt"})
	Check(t, err)
	foreign, m := f.uploads(t), message("x")
	stage(t, f.port(t, fixedName), m)
	deliver(t, f.port(t, fixedName), m)
	Equal(t, f.uploads(t), foreign)
	if !f.Service.DiscardsUploads {
		stage(t, f.port(t, fixedName), message("never retried"))
		later := f
		later.Store = agedStore{f.Store}
		deliver(t, later.port(t, nil), message("y"))
		Equal(t, f.uploads(t), foreign)
	}
}

// intercept returns the address of a proxy. It forwards a request unless hook returns a status.
func (f folder) intercept(t *testing.T, hook func(*http.Request) int) string {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: f.Address})
	return Mock(t, func(w http.ResponseWriter, r *http.Request) {
		if status := hook(r); status != 0 {
			w.WriteHeader(status)
			return
		}
		proxy.ServeHTTP(w, r)
	})
}

func (f folder) writeOnly(t *testing.T) {
	var uploads atomic.Int32
	address := f.intercept(t, func(r *http.Request) int {
		if r.Method != http.MethodPut {
			return http.StatusForbidden
		}
		uploads.Add(1)
		return 0
	})
	more := With(fixedName, Properties{"write_only": true})
	h := Start(t, f.Adapter, false, f.properties(address, more))
	Equal(t, h.Stages(Endpoint), false)
	for _, size := range []int{0, 8<<20 + 1, 1} {
		content := strings.Repeat("x", size)
		Check(t, h.Send(Endpoint, adaptertest.Message{ID: message("").ID, Parts: []adaptertest.Part{{Content: []byte(content), Spooled: size > 1}}}))
		Equal(t, string(f.received(t)[0].Content) == content, true)
		Equal(t, uploads.Swap(0), 1)
	}
	report := adaptertest.ExamineWriting(t, f.Adapter, f.properties(f.Address, more))
	Equal(t, strings.Contains(report.String(), "started an upload"), true)
	Equal(t, append(f.names(t), f.left(t)...), "[a.txt]")
}

func (f folder) missingPermission(t *testing.T) {
	properties := f.properties(f.intercept(t, func(r *http.Request) int {
		if r.Method == http.MethodDelete {
			return http.StatusForbidden
		}
		return 0
	}), nil)
	h := Start(t, f.Adapter, false, properties)
	want := "(" + f.Service.Permissions.Abort + ")"
	for _, got := range []string{h.WaitNote(Endpoint), adaptertest.Examine(t, f.Adapter, false, properties).String()} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want a warning with %q", got, want)
		}
	}
	Check(t, h.Send(Endpoint, adaptertest.Message{ID: message("").ID, Parts: []adaptertest.Part{{Content: []byte("x")}}}))
	f.has(t, "x")
}

// laxStore ignores the conditions of deletes and multipart uploads.
type laxStore struct{ objects.Store }

func (s laxStore) Delete(ctx context.Context, key, _ string) error {
	return s.Store.Delete(ctx, key, "")
}

func (s laxStore) Complete(ctx context.Context, u objects.Upload, w objects.Write, parts []string) error {
	o, _ := s.Stat(ctx, w.Key) // may be missing
	w.Replaces = o.ETag
	return s.Store.Complete(ctx, u, w, parts)
}

func (f folder) writeTest(t *testing.T) {
	lax := f.Adapter
	lax.Send = sdk.Sends(func(_ context.Context, p objects.Port, env sdk.Env) (sdk.Sink, error) {
		return f.Service.NewSink(p, laxStore{f.Store}, env), nil
	}, sdk.Probes())
	for want, report := range map[string]fmt.Stringer{
		"enforces conditions": adaptertest.ExamineWriting(t, f.Adapter, f.properties(f.Address, nil)),
		"(If-None-Match on multipart uploads, If-Match on multipart uploads)": adaptertest.ExamineWriting(t, lax, Properties{"directory": f.prefix}),
	} {
		if !strings.Contains(report.String(), want) {
			t.Errorf("the report is %v, want %q", report, want)
		}
	}
	Equal(t, append(f.names(t), f.left(t)...), "[]")
}

// pickUp reads the location's only item, and returns its key.
func pickUp(t *testing.T, h *adaptertest.Handler) string {
	h.Poll(Endpoint)
	key := h.WaitItems(Endpoint, 1)[0].Key
	_, err := h.Take(Endpoint, key)
	Check(t, err)
	return key
}

func (f folder) replacedLate(t *testing.T) {
	for _, more := range []Properties{nil, {"after_delivery": "move", "move_to": "done"}} {
		f.replace(t, "a.txt", []byte("old"))
		replace := sync.OnceFunc(func() { f.replace(t, "a.txt", []byte("new")) })
		h := Start(t, f.Adapter, true, f.properties(f.intercept(t, func(r *http.Request) int {
			if r.Method == http.MethodDelete {
				replace()
			}
			return 0
		}), more))
		Equal(t, sdk.IsGone(h.Settle(Endpoint, pickUp(t, h), sdk.Delivered)), true)
		h.Kill()
		f.has(t, "new")
	}
}

func (f folder) interruptedMove(t *testing.T) {
	f.put(t, "a.txt", []byte("new"))
	f.put(t, "done/a.txt", []byte("earlier"))
	var failed atomic.Bool
	h := Start(t, f.Adapter, true, f.properties(f.intercept(t, func(r *http.Request) int {
		if r.Method == http.MethodDelete && !failed.Swap(true) {
			return http.StatusForbidden
		}
		return 0
	}), Properties{"after_delivery": "move", "move_to": "done"}))
	Check(t, h.Settle(Endpoint, pickUp(t, h), sdk.Delivered)) // the SDK retries
	Equal(t, failed.Load(), true)
	f.has(t)
	done := f
	done.prefix += "done/"
	done.has(t, "earlier", "new")
}

func (f folder) identical(t *testing.T) {
	h, keys := Start(t, f.Adapter, true, f.properties(f.Address, nil)), map[string]bool{}
	for range 3 {
		f.put(t, "a.txt", []byte("same"))
		key := pickUp(t, h)
		Check(t, h.Settle(Endpoint, key, sdk.Delivered))
		h.List(Endpoint)
		keys[key] = true
	}
	Equal(t, len(keys), 3)
}

func (f folder) doneFile(t *testing.T) {
	for _, name := range []string{"a.xml", "a.pdf", "b.xml", "a.ok"} {
		f.put(t, name, []byte(name))
	}
	for _, pattern := range []string{"*.xml", "*.pdf"} {
		h := Start(t, f.Adapter, true, f.properties(f.Address, Properties{"pattern": pattern, "done_file": "{{stem}}.ok"}))
		Check(t, h.Settle(Endpoint, pickUp(t, h), sdk.Delivered))
		h.Kill()
	}
	f.has(t, "b.xml")
}
