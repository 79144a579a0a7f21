package objecttest

import (
	"context"
	"io"
	"io/fs"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// restrictedStore denies writes, and reads of a.txt.
type restrictedStore struct{ objects.Store }

func (restrictedStore) Put(context.Context, objects.Write, []byte) error { return fs.ErrPermission }

func (s restrictedStore) Get(ctx context.Context, key, etag string, offset int64) (io.ReadCloser, string, error) {
	if !strings.HasSuffix(key, "/a.txt") {
		return s.Store.Get(ctx, key, etag, offset)
	}
	return nil, "", fs.ErrPermission
}

// examinedSource lets adaptertest.ExamineWriting, which opens a port, examine a location.
type examinedSource struct {
	sdk.Examiner
	io.Closer
}

func (examinedSource) Send(context.Context, *sdk.Message) error { return nil }

func (f folder) examineLocation(t *testing.T) {
	f.put(t, "a.txt", []byte("theirs"))
	for want, store := range map[string]objects.Store{
		"enforces conditions on deletes": f.Store, "ignores conditions": laxStore{f.Store},
		"cannot test whether": restrictedStore{f.Store}, "a.txt cannot be read": restrictedStore{f.Store},
	} {
		a := f.Adapter
		a.Send = sdk.Sends(func(ctx context.Context, l objects.Location, env sdk.Env) (sdk.Sink, error) {
			source, err := f.Service.NewSource(ctx, l, store, env)
			Check(t, err)
			return examinedSource{source.(sdk.Examiner), source}, nil
		})
		report := adaptertest.ExamineWriting(t, a, Properties{"directory": f.prefix, "stable_for": "0s"})
		for _, step := range report.GetSteps() {
			Equal(t, step.GetProblem(), "")
		}
		if !strings.Contains(report.String(), want) {
			t.Errorf("the report is %v, want %q", report, want)
		}
	}
	f.has(t, "theirs")
}

// moveOne moves the only object, and expects one copy of it.
func (f folder) moveOne(t *testing.T, address, content string) {
	h := Start(t, f.Adapter, true, f.properties(address, Properties{"after_delivery": "move", "move_to": "done", "move_name": "{{now:150405.000000}}-{{filename}}"}))
	Check(t, h.Settle(Endpoint, pickUp(t, h), sdk.Delivered))
	f.has(t)
	done := f
	done.prefix += "done/"
	done.has(t, content)
}

func (f folder) moveSent(t *testing.T) {
	deliver(t, f.port(t, nil), message("x"))
	f.moveOne(t, f.Address, "x")
}

func (f folder) retriedMove(t *testing.T) {
	f.put(t, "a.txt", []byte("x"))
	var failed atomic.Bool
	f.moveOne(t, f.intercept(t, func(r *http.Request) int {
		if r.Method == http.MethodDelete && !failed.Swap(true) {
			return http.StatusForbidden
		}
		return 0
	}), "x")
}

func (f folder) weakETag(t *testing.T) {
	f.put(t, "a.txt", []byte("x"))
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: f.Address})
	proxy.ModifyResponse = func(r *http.Response) error {
		if etag := r.Header.Get("ETag"); etag != "" {
			r.Header.Set("ETag", "W/"+etag)
		}
		return nil
	}
	f.moveOne(t, Mock(t, proxy.ServeHTTP), "x")
}

func (f folder) deepPrefix(t *testing.T) {
	for _, name := range []string{"a", "2026/01/b", "2026/02/c", "2026/02/too deep/d"} {
		f.put(t, name, []byte("x"))
	}
	h := Start(t, f.Adapter, true, f.properties(f.intercept(t, func(r *http.Request) int {
		if r.URL.Query().Has("delimiter") {
			t.Errorf("a directory was listed separately: %s", r.URL)
		}
		return 0
	}), Properties{"max_depth": 2}))
	h.Poll(Endpoint)
	Equal(t, len(h.WaitItems(Endpoint, 3)), 3)
}
