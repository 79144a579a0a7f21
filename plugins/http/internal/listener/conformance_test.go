package listener

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestConformance(t *testing.T) {
	adaptertest.Listener(t, adaptertest.ListenerCase{Adapter: testAdapter(), New: func(testing.TB) adaptertest.ListenerFixture {
		r := newRig(t)
		send := func(ctx context.Context, content io.Reader, _ int64) error {
			request, _ := http.NewRequestWithContext(ctx, http.MethodPost, r.url+"/in", content)
			request.Close = true
			if got := resultOf(r.client.Do(request)); got.status != http.StatusAccepted {
				return fmt.Errorf("got %+v", got)
			}
			return nil
		}
		return adaptertest.ListenerFixture{Properties: r.endpoint("in", nil).Properties, Send: send}
	}})
}

func TestRequestsNameTheOrderThatTheyKeep(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		method      string
		callerOrder bool
		hasRecord   bool
	}{{"POST", false, false}, {"PUT", false, true}, {"POST", true, false}, {"PUT", true, true}} {
		r := start(t, tree{"methods": []string{c.method}, "caller_order": c.callerOrder})
		r.dial(strings.Replace(emptyPost, "POST", c.method, 1))
		if got, _ := r.accept("in"); (got.Record != "") != c.hasRecord || (got.Feed != "") != c.callerOrder {
			t.Errorf("%+v: got record %q and feed %q", c, got.Record, got.Feed)
		}
	}
}

func TestRecordDependsOnCallerPathQueryAndFileName(t *testing.T) {
	t.Parallel()
	acme, rotated, globex := strings.Repeat("x", 24), strings.Repeat("y", 24), strings.Repeat("z", 24)
	r := start(t, tree{
		"path": "/in/*", "multipart": "files", "auth": "api_key", "token_in": tree{"query": "k"},
		"callers": []tree{{"name": "acme", "token": acme}, {"name": "acme", "token": rotated}, {"name": "globex", "token": globex}},
	})
	recordOf := func(token, target, file string) string {
		results := r.post(target+"&password=hunter2&k="+token, formOf("name=f; filename="+file, "A"), "Content-Type", formType)
		got, _ := r.accept("in")
		r.want(<-results, http.StatusAccepted, "")
		if got.Record != got.Context["http.record"] || strings.Contains(got.Record, "hunter2") {
			t.Errorf("the record is %q, and its property %q", got.Record, got.Context["http.record"])
		}
		return got.Record
	}
	first := recordOf(acme, "/in/a?id=1", "a.csv")
	for _, c := range []struct {
		token, target, file string
		same                bool
	}{
		{rotated, "/in/a?id=1", "a.csv", true},
		{globex, "/in/a?id=1", "a.csv", false},
		{acme, "/in/b?id=1", "a.csv", false},
		{acme, "/in/a?id=2", "a.csv", false},
		{acme, "/in/a?id=1", "b.csv", false},
	} {
		if got := recordOf(c.token, c.target, c.file); (got == first) != c.same {
			t.Errorf("%+v: got the record %q after %q", c, got, first)
		}
	}
}

func TestUploadOrderGivesTheFilesOfAFormOneFeed(t *testing.T) {
	t.Parallel()
	const part = "--b\r\nContent-Disposition: form-data; name=f; filename=%s\r\n\r\nx\r\n"
	form := fmt.Sprintf(part+part+"--b--\r\n", "a", "b")
	for _, ordered := range []bool{false, true} {
		r := start(t, tree{"multipart": "files", "upload_order": ordered})
		results := r.post("/in", form, "Content-Type", "multipart/form-data; boundary=b")
		first, _ := r.accept("in")
		second, _ := r.accept("in")
		r.want(<-results, http.StatusAccepted, "")
		if first.Feed != second.Feed || (first.Feed != "") != ordered {
			t.Errorf("upload_order %t: got the feeds %q and %q", ordered, first.Feed, second.Feed)
		}
	}
}
