package poll

import (
	"compress/gzip"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestDocumentIsDeliveredOncePerChange(t *testing.T) {
	var content atomic.Value
	modified := time.Now()
	l := start(t, object{"url": serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Date", modified.UTC().Format(http.TimeFormat)) // every change is within one second
		http.ServeContent(w, r, "", modified, strings.NewReader(content.Load().(string)))
	})})
	content.Store("a")
	first := l.items()[0]
	if l.failOver(); l.items()[0].Key != first.Key {
		t.Fatal("the key changed in a failover")
	}
	if content.Store("b"); l.read(first) != "a" {
		t.Fatal("the item does not have the listed content")
	}
	l.items()
	must(0, l.Settle(t.Context(), first))
	l.delivers("b")
	l.failOver()
	l.delivers()
	if content.Store("a"); l.items()[0].Key == first.Key {
		t.Fatal("content that returns has its old key")
	}
	l.delivers("a")
}

func TestConditionalRequests(t *testing.T) {
	for validator, condition := range map[string]string{"Etag": "If-None-Match", "Last-Modified": "If-Modified-Since"} {
		const value = "Mon, 02 Jan 2006 15:04:05 GMT"
		var downloads atomic.Int32
		url := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if w.Header().Set(validator, value); r.Header.Get(condition) == value {
				w.WriteHeader(http.StatusNotModified)
				return
			}
			downloads.Add(1)
			io.WriteString(w, "[1]")
		})
		l := start(t, object{"url": url})
		l.items()
		l.failOver() // the new owner needs the content
		l.items()
		l.delivers("[1]")
		l.failOver()
		l.delivers()
		l = start(t, object{"url": url, "records": "$", "key": []string{"$"}})
		l.items()
		if l.delivers("1"); downloads.Load() != 3 {
			t.Errorf("%s: got %d downloads, want 3", validator, downloads.Load())
		}
	}
}

func TestDocumentWithoutALengthIsReadTwice(t *testing.T) {
	var requests atomic.Int32
	l := start(t, object{"url": serve(t, func(w http.ResponseWriter, _ *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		io.WriteString(conn, "HTTP/1.0 200 OK\r\n\r\n"+"ab"[:min(requests.Add(1), 2)])
	})})
	l.fails("may be truncated")
	l.delivers("ab")
}

func TestLargeBodiesStayOutOfMemory(t *testing.T) {
	const size = 16 << 20
	var zipped strings.Builder
	z := must(gzip.NewWriterLevel(&zipped, gzip.BestSpeed))
	io.WriteString(z, `[{"text":"`+strings.Repeat("x", size)+`","id":1}]`)
	z.Close()
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		io.WriteString(w, zipped.String())
	})
	for _, settings := range []object{{"url": url}, {"url": url, "records": "$", "key": []string{"id"}}} {
		var before, after runtime.MemStats
		l := start(t, settings)
		runtime.ReadMemStats(&before)
		item := l.items()[0]
		if runtime.ReadMemStats(&after); item.Size < size || after.TotalAlloc-before.TotalAlloc > size/4 {
			t.Errorf("allocated %d bytes for an item of %d", after.TotalAlloc-before.TotalAlloc, item.Size)
		}
	}
	start(t, object{"url": url, "max_buffered": 1 << 20}).fails("increase max_buffered")
}

func TestNginx(t *testing.T) {
	nginx := servers.Start(t, "nginx", `EXTRA=gzip on; gzip_types *; gzip_min_length 1; autoindex on; location = /1.json { add_header Link "<2.json>; rel=next"; }`)
	put := func(name, content string) {
		path, old := filepath.Join(nginx.Data, name), time.Now().Add(-time.Hour)
		must(0, os.WriteFile(path, []byte(content), 0o644))
		must(0, os.Chtimes(path, old, old))
	}
	login := func(settings object) *location {
		settings["auth"], settings["user"], settings["password"] = "basic", "tester", "secret"
		return start(t, settings)
	}
	url := "http://" + nginx.Address(0)
	put("prices.csv", "a,1")
	start(t, object{"url": url + "/prices.csv"}).fails("401")
	login(object{"url": url + "/"}).fails("HTML page")
	l := login(object{"url": url + "/prices.csv"})
	l.delivers("a,1")
	l.failOver()
	l.delivers()
	await.Until(t, "a 304 in the access log", func() bool {
		return strings.Contains(string(must(os.ReadFile(filepath.Join(nginx.Data, "..", "access.log")))), `" 304 `)
	})
	put("prices.csv", "a,10")
	l.delivers("a,10")

	put("1.json", `{"data":[{"id":1},{"id":2}]}`)
	put("2.json", `{"data":[{"id":3}]}`)
	l = login(paged(url+"/1.json", "link", true))
	l.delivers(ids(1, 3)...)
	l.failOver()
	put("2.json", `{"data":[{"id":3},{"id":4}]}`)
	l.delivers(ids(4, 4)...)
}
