// Command floor has the processes of BenchmarkFloor in integration/bench, which only pass messages on.
//
//	floor                             the adapter "floor"
//	floor end CONTROL SOCKET          a source or sink with nothing but gRPC
//	floor relay CONTROL SOURCE SINK   the process between two such sockets
//
// Each serves HTTP at its control address: POST /offer/N returns when N messages are settled, and
// GET /metrics counts allocations as a node does.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/sdk"
)

// window is the number of messages in flight.
const window = 256

var content = make([]byte, 1<<10)

func main() {
	switch args := os.Args[1:]; {
	case len(args) == 3 && args[0] == "end":
		log.Fatal(serveEnd(args[1], args[2]))
	case len(args) == 4 && args[0] == "relay":
		log.Fatal(relay(args[1], args[2], args[3]))
	default:
		sdk.Serve(adapter)
	}
}

// offerFunc offers one message, and returns when it is settled.
type offerFunc func(ctx context.Context, key string) error

func notASource(context.Context, string) error { return errors.ErrUnsupported }

// serveControl serves the benchmark's requests until the server is closed.
func serveControl(address string, offer offerFunc) (*http.Server, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		fmt.Fprintln(w, "go_memstats_mallocs_total", stats.Mallocs)
	})
	var lastKey atomic.Int64
	mux.HandleFunc("POST /offer/{count}", func(w http.ResponseWriter, r *http.Request) {
		count, err := strconv.ParseInt(r.PathValue("count"), 10, 64)
		if err == nil {
			err = offerMany(r.Context(), offer, &lastKey, count)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	return server, nil
}

func offerMany(ctx context.Context, offer offerFunc, lastKey *atomic.Int64, count int64) error {
	end := lastKey.Load() + count
	var workers errgroup.Group
	for range window {
		workers.Go(func() error {
			for key := lastKey.Add(1); key <= end; key = lastKey.Add(1) {
				if err := offer(ctx, strconv.FormatInt(key, 10)); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return workers.Wait()
}
