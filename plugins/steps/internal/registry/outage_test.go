package registry

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestOnlyAnUnknownIDFailsAMessage(t *testing.T) {
	r := startRegistry(t)
	_, err := run(t, r.open(t, decoding), prefixed(9, ""))
	tooltest.WantFailure(t, err, "has no schema 9")
	_, err = run(t, r.open(t, plus(encoding, "version", 2)), orderJSON)
	wantWait(t, err, "check url, the subject and its version")
	_, err = run(t, r.open(t, plus(encoding, "message", "A")), orderJSON)
	wantWait(t, err, "is not Protobuf")
	r.add(3, "broken", with{"schema": `"Other"`, "references": refersTo("missing")})
	_, err = run(t, r.open(t, decoding), prefixed(3, ""))
	wantWait(t, err, "/subjects/missing/")

	for _, c := range []struct {
		status     int
		body, want string
	}{
		{200, "<html>", "check url"}, {200, "{}", "check url"}, {302, "", "check url"},
		{404, "<html>", "check url"}, {404, `{"error_code":404}`, "check url"},
		{401, "", "check user and password"}, {403, "", "read access"}, {429, "", "429"}, {500, `{"error_code":40403}`, "500"},
	} {
		r.answerAll(c.status, c.body)
		_, err := run(t, r.open(t, decoding), order)
		wantWait(t, err, c.want)
		_, err = run(t, r.open(t, encoding), orderJSON)
		wantWait(t, err, c.want)
	}
	r.Close()
	_, err = run(t, r.open(t, plus(decoding, "format", formatRecords)), `{"value":{"$base64":"`+toBase64(order)+`"}}`)
	wantWait(t, err, "schema registry "+r.URL)
}

func TestCachedSchemasOutlastAnOutage(t *testing.T) {
	t.Parallel()
	r := startRegistry(t)
	s := r.open(t, decoding)
	wantContent(t, s, order, orderJSON)
	r.answerAll(503, "")
	wantContent(t, s, order, orderJSON)
	_, err := run(t, s, textKey)
	wantWait(t, err, "503")
	r.setIntercept(nil)
	await.Success(t, await.Limit, func() error {
		_, err := run(t, s, textKey)
		return err
	})
}

func (r *fakeRegistry) cache(t *testing.T) *cache {
	client, err := newClient(t.Context(), settings{URL: r.URL}, "")
	if err != nil {
		t.Fatal(err)
	}
	c := newCache(client, nil)
	t.Cleanup(c.close)
	return c
}

func TestLookupIsSharedAndSurvivesItsFirstCaller(t *testing.T) {
	r, release := startRegistry(t), make(chan struct{})
	r.setIntercept(func(http.ResponseWriter, *http.Request) bool {
		<-release
		return false
	})
	c := r.cache(t)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.byID(canceled, 1); !sdk.IsBusy(err) {
		t.Errorf("got %v, want a wait", err)
	}
	var callers sync.WaitGroup
	for range 20 {
		callers.Go(func() {
			if _, err := c.byID(t.Context(), 1); err != nil {
				t.Error(err)
			}
		})
	}
	close(release)
	callers.Wait()
	if r.count() != 1 {
		t.Errorf("got %d requests, want 1", r.count())
	}
}

func TestOnlyLatestIsLookedUpAgain(t *testing.T) {
	r := startRegistry(t)
	c := r.cache(t)
	wantIDs := func(pinned, newest int32) {
		t.Helper()
		for v, want := range map[version]int32{"1": pinned, latest: newest} {
			if s, err := c.bySubject(t.Context(), "orders-value", v); err != nil || s.id != want {
				t.Fatalf("version %s: got %v, %v, want %d", v, s, err, want)
			}
		}
	}
	wantIDs(1, 1)
	r.add(3, "orders-value", with{"schema": orderSchema})
	wantIDs(1, 1)
	for _, l := range c.lookups.Values() {
		if !l.expires.IsZero() {
			l.expires = l.expires.Add(-latestLifetime)
		}
	}
	wantIDs(1, 3)
}

func TestSchemasAndTheirCacheAreLimited(t *testing.T) {
	r := startRegistry(t)
	padded := func(size int) string { return `"int"` + strings.Repeat(" ", size) }
	r.add(3, "large", with{"schema": padded(maxSchemaBytes)})
	r.add(4, "huge", with{"schema": padded(maxResponseBytes)})
	r.add(5, "half", with{"schema": padded(maxSchemaBytes / 2), "references": refersTo("half")})
	for i := range maxReferences + 2 {
		r.add(100+i, fmt.Sprint("s", i), with{"schema": `"int"`, "references": refersTo(fmt.Sprint("s", i+1))})
	}
	s := r.open(t, decoding)
	for id, want := range map[byte]string{3: "2 MiB", 4: "2 MiB", 5: "2 MiB", 100: "100 references"} {
		_, err := run(t, s, prefixed(id, "\x00"))
		tooltest.WantFailure(t, err, fmt.Sprintf("schema %d cannot be used", id), want)
	}

	c := r.cache(t)
	for id := range int32(10) {
		r.add(int(id), "a", with{"schemaType": typeJSON, "schema": padded(maxSchemaBytes - 5)})
		if _, err := c.byID(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	if got := c.lookups.Len(); got != maxCachedBytes/maxSchemaBytes {
		t.Errorf("the cache has %d schemas", got)
	}
}

func TestLoginOverTLS(t *testing.T) {
	r := newRegistry(t)
	r.StartTLS()
	r.setIntercept(func(w http.ResponseWriter, request *http.Request) bool {
		login := request.Header.Get("Authorization")
		if login == "Basic "+toBase64("fairlead:right") || login == "Bearer token" {
			return false
		}
		_, password, _ := request.BasicAuth()
		http.Error(w, fmt.Sprintf(`{"message":"%s (%s) is wrong"}`, login, password), http.StatusUnauthorized)
		return true
	})
	dir := t.TempDir()
	trusting := plus(decoding, "ca_file", tooltest.WriteFile(t, dir, "ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.Certificate().Raw})))
	wantContent(t, r.open(t, plus(plus(trusting, "user", "fairlead"), "password", "right")), order, orderJSON)
	wantContent(t, r.open(t, plus(trusting, "token_file", tooltest.WriteFile(t, dir, "token", []byte("token\n")))), order, orderJSON)
	_, err := run(t, r.open(t, plus(plus(trusting, "user", "fairlead"), "password", "hunter2")), order)
	wantWait(t, err, "(Basic *** (***) is wrong)")
	_, err = run(t, r.open(t, decoding), order)
	wantWait(t, err, "certificate")
}

func TestOnlyATrialTriesTheRegistryWhenItOpens(t *testing.T) {
	r := startRegistry(t)
	r.open(t, encoding)
	if r.count() != 0 {
		t.Errorf("got %d requests on a node", r.count())
	}
	t.Setenv(checkwarning.TrialEnv, "1")
	r.open(t, decoding)
	r.open(t, encodingKeys)
	for _, settings := range []with{plus(decoding, "url", r.URL+"/other"), plus(plus(encodingKeys, "url", r.URL), "key_version", 2)} {
		if _, err := steptest.Open(t, Step(), steptest.Config{With: settings}); err == nil || !strings.Contains(err.Error(), "404") {
			t.Errorf("%v: got %v", settings, err)
		}
	}
}
