package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

// requestStream is the traffic to one path.
type requestStream struct {
	url  string
	want int // status

	answered atomic.Int64
	mu       sync.Mutex
	sent     []cluster.Item // named by key
	answers  map[string]testhttp.Response
}

// send posts requests until stop is set. Every tenth is too large to travel with its offer.
func (s *requestStream) send(ctx context.Context, t *testing.T, client *http.Client, name int, stop *atomic.Bool) {
	for i := 0; !stop.Load(); i++ {
		key := fmt.Sprintf("%d-%d", name, i)
		body := s.url + " " + key
		if i%10 == 9 {
			body += strings.Repeat(".", 300<<10)
		}
		a := testhttp.PostUntilDecided(ctx, client, s.url, key, body)
		if a.Status != s.want || a.MessageID == "" {
			t.Errorf("%s, key %s: got %+v, want status %d and a message ID", s.url, key, a, s.want)
			return
		}
		s.mu.Lock()
		s.sent, s.answers[key] = append(s.sent, cluster.Item{Name: key, Content: []byte(body)}), a
		s.mu.Unlock()
		s.answered.Add(1)
	}
}

// repeat checks that the current owner gives every key its first answer.
func (s *requestStream) repeat(ctx context.Context, t *testing.T, client *http.Client) {
	for _, it := range s.sent {
		if got, want := testhttp.PostUntilDecided(ctx, client, s.url, it.Name, string(it.Content)), s.answers[it.Name]; got != want {
			t.Errorf("%s, repeat of key %s: got %+v, want %+v", s.url, it.Name, got, want)
		}
	}
	if got := testhttp.PostUntilDecided(ctx, client, s.url, s.sent[0].Name, "other content"); got.Status != http.StatusUnprocessableEntity {
		t.Errorf("%s, known key with other content: got %+v, want status 422", s.url, got)
	}
}

// awaitAnswers waits until each stream has had n more answers.
func awaitAnswers(t *testing.T, n int64, streams ...*requestStream) {
	t.Helper()
	for _, s := range streams {
		want := s.answered.Load() + n
		await.Success(t, time.Minute, func() error {
			if got := s.answered.Load(); got < want && !t.Failed() {
				return fmt.Errorf("%s answered %d of %d requests", s.url, got, want)
			}
			return nil
		})
	}
}

const listeners = `
hosts: {intake: {clustered: true}}
receive_locations:
  direct:
    host: intake
    adapter: http
    endpoint: {listen: %[1]q, path: /direct, auth: bearer, callers: [{name: acme, token: test-token}]}
    to: [direct-files]
  stored:
    host: intake
    adapter: http
    endpoint: {listen: %[1]q, path: /stored, auth: bearer, callers: [{name: acme, token: test-token}]}
    keep: cluster
    to: [stored-files]
  asked:
    host: intake
    adapter: http
    endpoint: {listen: %[1]q, path: /asked, auth: bearer, callers: [{name: acme, token: test-token}]}
    keep: cluster
    to: [service]
    reply_from: service
send_ports:
  service: {host: intake, adapter: http, endpoint: {url: %[4]q, idempotent: true}}
  direct-files: {host: intake, adapter: file, endpoint: {directory: %[2]q, name: "{{fairlead.id}}"}}
  stored-files: {host: intake, adapter: file, endpoint: {directory: %[3]q, name: "{{fairlead.id}}"}}
`

func TestRequestsArriveOnceWhileTheOwnerIsKilled(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http"), testcluster.Failover, testcluster.QueueServers)
	address, directDir, storedDir, client := testhttp.ListenAddress(t), t.TempDir(), t.TempDir(), testhttp.NewClient(t)
	service := startIdempotentService(t)
	c.AwaitQueueServers(t)
	c.MustDeploy(t, fmt.Sprintf(listeners, address, directDir, storedDir, service.URL), "intake")
	stream := func(path string, status int) *requestStream {
		return &requestStream{url: "http://" + address + path, want: status, answers: map[string]testhttp.Response{}}
	}
	direct, stored := stream("/direct", http.StatusAccepted), stream("/stored", http.StatusAccepted)
	asked := stream("/asked", http.StatusCreated)
	streams := []*requestStream{direct, stored, asked}

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	var clients sync.WaitGroup
	var stop atomic.Bool
	defer clients.Wait()
	defer cancel()
	for i := range 4 * len(streams) {
		clients.Go(func() { streams[i%len(streams)].send(ctx, t, client, i, &stop) })
	}
	awaitAnswers(t, 40, streams...)
	killed := c.Node(c.AwaitOwner(t, "intake", ""))
	if err := killed.Kill(); err != nil {
		t.Fatal(err)
	}
	awaitAnswers(t, 20, streams...)
	stop.Store(true)
	if clients.Wait(); t.Failed() {
		return
	}

	for _, s := range streams {
		clients.Go(func() { s.repeat(ctx, t, client) })
	}
	clients.Wait()
	testcluster.AwaitFiles(t, storedDir, len(stored.sent))
	testcluster.VerifyDirectory(t, direct.sent, directDir)
	testcluster.VerifyDirectory(t, stored.sent, storedDir)
	testcluster.Verify(t, asked.sent, service.received())
	for _, it := range asked.sent {
		if got := asked.answers[it.Name].Body; got != cluster.Hash(it.Content) {
			t.Errorf("key %s got the reply %q, which is not for its request", it.Name, got)
		}
	}
	await.Success(t, time.Minute, func() error { return unfinishedEndpoints(t, c) })
}

// unfinishedEndpoints describes the items in flight, and the alerts about locations and ports.
func unfinishedEndpoints(t *testing.T, c *testcluster.Cluster) error {
	s, err := c.Status(t.Context())
	if err != nil {
		return err
	}
	for _, l := range s.ReceiveLocations {
		if l.InFlight+l.Suspended+l.InDoubt > 0 {
			err = errors.Join(err, fmt.Errorf("%s has unfinished items: %+v", l.Name, l))
		}
	}
	for _, a := range s.Attention {
		if a.Kind == "location" || a.Kind == "port" {
			err = errors.Join(err, errors.New(a.Text))
		}
	}
	return err
}

// idempotentService processes one request per idempotency key, and replies with the body's hash.
type idempotentService struct {
	*httptest.Server
	hashes sync.Map // by key
}

func startIdempotentService(t *testing.T) *idempotentService {
	s := &idempotentService{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			w.WriteHeader(http.StatusRequestTimeout)
			return
		}
		hash, _ := s.hashes.LoadOrStore(r.Header.Get("Idempotency-Key"), cluster.Hash(body))
		w.WriteHeader(http.StatusCreated)
		fmt.Fprint(w, hash)
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *idempotentService) received() (hashes []string) {
	for _, hash := range s.hashes.Range {
		hashes = append(hashes, hash.(string))
	}
	return hashes
}
