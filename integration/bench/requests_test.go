package bench

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

const (
	httpClients  = 64
	httpRequests = 10_000 // per round
	httpRounds   = 3
)

var httpBody = strings.Repeat("x", 1<<10)

const listenerToQueue = `
hosts:
  intake:
    clustered: true
    standby: %s
    failover: {max: 60, within: 1m, retry_after: 1m}
receive_locations:
  in:
    host: intake
    adapter: http
    endpoint: {listen: %q, auth: bearer, callers: [{name: acme, token: test-token}]}
    max_in_flight: 64
    track: none
    to: [out]
send_ports:
  out: {host: intake, adapter: queue, max_in_flight: 64, endpoint: %s}
`

// BenchmarkHTTPToQueue posts 1 KiB requests with idempotency keys into JetStream, exactly once. The
// plain handler publishes each body with its key as the message ID and waits for the acknowledgment,
// so it detects repeats only within the broker's two-minute window.
func BenchmarkHTTPToQueue(b *testing.B) {
	defaults := strings.NewReplacer("    max_in_flight: 64\n    track: none\n", "", "max_in_flight: 64, ", "").Replace(listenerToQueue)
	for _, nodes := range []int{1, 3} {
		b.Run(fmt.Sprintf("nodes-%d/defaults", nodes), func(b *testing.B) { benchHTTPToQueue(b, nodes, defaults) })
		b.Run(fmt.Sprintf("nodes-%d/tuned", nodes), func(b *testing.B) { benchHTTPToQueue(b, nodes, listenerToQueue) })
	}
}

func benchHTTPToQueue(b *testing.B, nodes int, deployment string) {
	broker, client, requests := testserver.StartBroker(b), testhttp.NewClient(b), scaled(b, httpRequests)
	// Go's client asks for gzip by default, and Bento would then set up a compressor for each empty response.
	client.Transport.(*http.Transport).DisableCompression = true
	build := testcluster.Adapters(b, "http", "queue")
	start := func(build testcluster.Option, brokerAddress string) (*testcluster.Cluster, string) {
		c, address := testcluster.Start(b, nodes, build), testhttp.ListenAddress(b)
		c.MustDeploy(b, fmt.Sprintf(deployment, "cold", address, strings.Replace(broker.Endpoint("out.x"), broker.Address(0), brokerAddress, 1)), "intake")
		return c, "http://" + address
	}
	c, url := start(build, broker.Address(0))
	plainURL, costs := startPlainHandler(b, broker), newCosts(b, broker.Server, c)
	var keys atomic.Int64
	all := []contender{
		{"fairlead", func() float64 { return postRound(b, client, url, &keys, http.StatusAccepted) }},
		{"plain", func() float64 { return postRound(b, client, plainURL, &keys, http.StatusAccepted) }},
	}
	if bentoProgram != "" {
		bentoURL := startBentoListener(b, broker)
		all = append(all, contender{"bento", func() float64 { return postRound(b, client, bentoURL, &keys, http.StatusOK) }})
	}
	if os.Getenv("FAIRLEAD_BASELINE") != "" {
		_, otherURL := start(testcluster.Baseline(b), broker.Address(0))
		all = append(all, contender{"baseline", func() float64 { return postRound(b, client, otherURL, &keys, http.StatusAccepted) }})
	}
	sent := requests * compareRates(b, costs, "requests/s", httpRounds, all)
	verifyStream(b, broker.Stream, len(all)*sent, []byte(httpBody))
	costs.report(b, sent)

	// The proxy uses CPU, so round trips to the broker are counted in a round that is not timed.
	proxy := delayproxy.Start(b, delayproxy.Config{Target: broker.Address(0)})
	_, url = start(build, proxy.Address)
	before := proxy.RoundTrips()
	postRound(b, client, url, &keys, http.StatusAccepted)
	b.ReportMetric(float64(proxy.RoundTrips()-before)/float64(requests), "round-trips")
}

func startPlainHandler(b *testing.B, broker *testserver.Broker) (url string) {
	nc, err := nats.Connect("nats://"+broker.Address(0), nats.UserInfo("tester", "secret"))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	if err != nil {
		b.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil {
			_, err = js.Publish(r.Context(), "out.x", body, jetstream.WithMsgID(r.Header.Get("Idempotency-Key")))
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.WriteHeader(http.StatusAccepted)
	}))
	b.Cleanup(server.Close)
	return server.URL
}

// postRound sends one round of requests with new keys, and returns the rate per second.
func postRound(b *testing.B, client *http.Client, url string, keys *atomic.Int64, wantStatus int) float64 {
	ctx, cancel := context.WithTimeout(b.Context(), 5*time.Minute)
	defer cancel()
	requests := scaled(b, httpRequests)
	last := keys.Load() + int64(requests)
	start := time.Now()
	var clients sync.WaitGroup
	for range httpClients {
		clients.Go(func() {
			for key := keys.Add(1); key <= last; key = keys.Add(1) {
				if a := testhttp.PostUntilDecided(ctx, client, url, fmt.Sprint(key), httpBody); a.Status != wantStatus {
					b.Errorf("got %+v, want status %d", a, wantStatus)
					return
				}
			}
		})
	}
	clients.Wait()
	return float64(requests) / time.Since(start).Seconds()
}

// BenchmarkHTTPTakeover measures the time from kill -9 of the owner's runtime until a client that
// retries every 5 ms has a new request accepted by the next owner.
func BenchmarkHTTPTakeover(b *testing.B) {
	for _, standby := range []string{"cold", "warm"} {
		b.Run(standby, func(b *testing.B) {
			broker, address, client := testserver.StartBroker(b), testhttp.ListenAddress(b), testhttp.NewClient(b)
			stage := &takeoverStage{b: b, c: testcluster.Start(b, 3, testcluster.Profile("lan"))}
			stage.c.MustDeploy(b, fmt.Sprintf(listenerToQueue, standby, address, broker.Endpoint("out.x")), takeoverHost)
			for _, leads := range []bool{false, true} {
				b.Run(map[bool]string{false: "leader-elsewhere", true: "it-led-too"}[leads], func(b *testing.B) {
					var gaps []float64
					for b.Loop() {
						for range min(takeoverTrials(b), 10) {
							gaps = append(gaps, requestGap(b, stage, client, "http://"+address, leads).Seconds()*1000)
						}
					}
					slices.Sort(gaps)
					b.ReportMetric(gaps[len(gaps)/2], "median-ms")
					b.ReportMetric(gaps[len(gaps)-1], "max-ms")
					b.ReportMetric(0, "ns/op")
				})
			}
		})
	}
}

// requestGap kills the owner's runtime once, and then restores the cluster.
func requestGap(b *testing.B, stage *takeoverStage, client *http.Client, url string, leads bool) time.Duration {
	ctx, cancel := context.WithTimeout(b.Context(), 90*time.Second)
	defer cancel()
	must := func(err error) {
		if err != nil {
			b.Helper()
			b.Fatal(err)
		}
	}
	node, err := stage.ready(ctx, &leads)
	must(err)
	runtimes, err := node.PIDs(cluster.Runtime)
	must(err)
	start := time.Now()
	must(cluster.Process{PID: runtimes[0]}.Signal(syscall.SIGKILL))
	if a := testhttp.PostUntilDecided(ctx, client, url, fmt.Sprint(start.UnixNano()), "content"); a.Status != http.StatusAccepted {
		b.Fatalf("got %+v, want status 202", a)
	}
	gap := time.Since(start)
	_, err = stage.c.WaitStatus(ctx, "another node owns it", cluster.OwnedBy(takeoverHost, node.Name))
	must(err)
	if node.PID() != 0 { // a new guardian does not back off
		must(node.Kill())
	}
	must(node.Start())
	return gap
}
