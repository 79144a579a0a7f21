//go:build linux

package week

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

const (
	// The burst fills the first block of each stream. Afterward, NATS may give every order a block of its
	// own, which it replaces and deletes when it compacts the stream.
	largeOrders, largeOrderSize = 60, 100_000
	orderInterval               = 250 * time.Millisecond
)

// A shop sends orders to the flow in testdata/orders.yaml, one at a time.
type shop struct {
	week     *week
	client   *http.Client
	url, out string
	sent     int
	// refused has the orders that were not accepted. They may still have been stored.
	refused []int
}

func deployShop(t *testing.T, w *week) *shop {
	address := testhttp.ListenAddress(t)
	s := &shop{week: w, client: testhttp.NewClient(t), url: "http://" + address + "/orders", out: filepath.Join(w.dir, "orders")}
	s.client.Timeout = patience
	must(t, os.Mkdir(s.out, 0o755))
	file, err := filepath.Abs("testdata/orders.yaml")
	must(t, err)
	w.cli(t).Run("deploy", file, "--application", "shop",
		"--set", "receive_locations.shop.endpoint.listen="+address,
		"--set", "send_ports.files.endpoint.directory="+s.out)
	return s
}

func (s *shop) run(t *testing.T, trickle time.Duration) {
	for range largeOrders {
		s.order(t, largeOrderSize)
	}
	await.Every(t.Context(), orderInterval, trickle, func() bool {
		s.order(t, 1)
		return false
	})
}

func (s *shop) order(t *testing.T, size int) {
	s.sent++
	number := strconv.Itoa(s.sent)
	response := testhttp.Post(t.Context(), s.client, s.url, number, number+" "+strings.Repeat("x", size))
	if response.Status != http.StatusAccepted {
		s.refused = append(s.refused, s.sent)
		s.week.disturbances.add("the shop's listener refused a request: %d %s", response.Status, response.Body)
	}
}

// verify checks that every accepted order has arrived once, and no order twice.
func (s *shop) verify(t *testing.T) {
	copies := map[string]int{}
	await.Success(t, patience, func() error {
		files, err := takeFiles(s.out)
		must(t, err)
		for _, file := range files {
			for line := range strings.Lines(file.content) {
				number, _, _ := strings.Cut(line, " ")
				copies[number]++
			}
		}
		for i := 1; i <= s.sent; i++ {
			if n := copies[strconv.Itoa(i)]; n > 1 || n == 0 && !slices.Contains(s.refused, i) {
				return fmt.Errorf("order %d of %d arrived %d times", i, s.sent, n)
			}
		}
		return nil
	})
	t.Logf("%d accepted orders arrived once", s.sent-len(s.refused))
}
