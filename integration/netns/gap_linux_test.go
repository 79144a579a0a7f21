package netns

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/vishvananda/netns"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// gapRounds is the number of failovers per measurement.
const gapRounds = 7

// BenchmarkFloatingAddressGap measures the time from a fault on the owner until a client's request to the
// floating address is accepted by another node. keepalived runs at its defaults, in front of servers that
// are already listening.
func BenchmarkFloatingAddressGap(b *testing.B) {
	needNamespaces(b)
	for _, fault := range []struct {
		name   string
		signal syscall.Signal
	}{{"kill", syscall.SIGKILL}, {"freeze", syscall.SIGSTOP}} {
		b.Run(fault.name+"/fairlead", func(b *testing.B) {
			s := newSite(b, newFloatingNetwork(b))
			reportGaps(b, func() time.Duration { return s.gap(b, fault.signal) })
		})
		b.Run(fault.name+"/keepalived", func(b *testing.B) {
			n := newFloatingNetwork(b)
			serveNodeNumber(b, 0)
			serveNodeNumber(b, 1)
			reportGaps(b, func() time.Duration { return keepalivedGap(b, n, fault.signal) })
		})
	}
}

func reportGaps(b *testing.B, measure func() time.Duration) {
	var gaps []time.Duration
	for b.Loop() {
		for range gapRounds {
			gaps = append(gaps, measure())
		}
	}
	slices.Sort(gaps)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(gaps[len(gaps)/2].Milliseconds()), "median-ms")
	b.ReportMetric(float64(gaps[len(gaps)-1].Milliseconds()), "max-ms")
}

// clientGap injects a fault and returns the time until a request gets an answer other than ignored. It
// starts a request every few milliseconds, so that the client's own timeouts do not count. Connected
// requests wait for their answers: on a busy machine they queue up, and a timeout would hide every success.
func clientGap(b *testing.B, inject func() error, ignored string) time.Duration {
	ctx, cancel := context.WithTimeout(b.Context(), floatingWithin)
	var requests sync.WaitGroup
	defer func() { cancel(); requests.Wait() }()
	// Spread the faults over the period of the heartbeats.
	time.Sleep(rand.N(time.Second))
	began, accepted := time.Now(), make(chan time.Duration, 1)
	must(b, inject())
	for tick := time.Tick(sampleInterval); ; {
		select {
		case gap := <-accepted:
			return gap
		case <-ctx.Done():
			b.Fatal("no request was accepted after the fault")
		case <-tick:
		}
		requests.Go(func() {
			if body, err := post(ctx, floating4, uuid.NewString(), floatingWithin); err == nil && body != ignored {
				select {
				case accepted <- time.Since(began):
				default:
				}
			}
		})
	}
}

func (s *site) gap(b *testing.B, signal syscall.Signal) time.Duration {
	owner := s.c.Nodes[s.settled(b)]
	parts := []cluster.Part{cluster.Runtime}
	if signal == syscall.SIGSTOP {
		parts = append(parts, cluster.Guardian, cluster.Plugin)
		defer func() { must(b, owner.Thaw()) }()
	}
	pids, err := owner.PIDs(parts...)
	must(b, err)
	return clientGap(b, func() (err error) {
		for _, pid := range pids {
			err = errors.Join(err, syscall.Kill(pid, signal))
		}
		return err
	}, "no answer is ignored")
}

const keepalivedConfig = `vrrp_instance gap {
    interface eth0
    virtual_router_id 77
    priority %d
    virtual_ipaddress {
        ` + floating4 + `
    }
}
`

func keepalivedGap(b *testing.B, n *network, signal syscall.Signal) time.Duration {
	program := servers.Program("keepalived")
	if program == "" {
		b.Skip("keepalived is not installed; run integration/servers/install keepalived")
	}
	var master int
	for i := range 2 {
		file := filepath.Join(b.TempDir(), "keepalived.conf")
		must(b, os.WriteFile(file, fmt.Appendf(nil, keepalivedConfig, 101-i), 0o600))
		_ = runAll(fmt.Sprintf("ip -n %s addr del %s/32 dev eth0", space(i), floating4)) // left by the previous round
		cmd := startProgram(b, n.wrap(i, []string{program, "--dont-fork", "--vrrp", "--no-syslog", "-f", file, "-p", file + ".pid", "-r", file + ".vrrp"})...)
		defer stopProgram(cmd)
		if i == 0 {
			master = cmd.Process.Pid
		}
	}
	// Before the election ends, the clients' cache may still point to the previous round's backup.
	await.Success(b, floatingWithin, func() error {
		if body, err := post(b.Context(), floating4, "ready", askWithin); body != "0" {
			return errors.Join(errors.New("node 0 is not the master"), err)
		}
		return nil
	})
	return clientGap(b, func() error { return syscall.Kill(-master, signal) }, "0")
}

// serveNodeNumber runs a server in node i's namespace that answers with i.
func serveNodeNumber(b *testing.B, i int) {
	opened := make(chan error)
	var listener net.Listener
	go func() {
		runtime.LockOSThread() // the thread stays in the namespace, and ends with the goroutine
		ns, err := netns.GetFromName(space(i))
		if err == nil {
			err = errors.Join(netns.Set(ns), ns.Close())
		}
		if err == nil {
			listener, err = net.Listen("tcp", ":8080")
		}
		opened <- err
	}()
	must(b, <-opened)
	server := &http.Server{ReadHeaderTimeout: askWithin, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusAccepted)
		_, _ = w.Write([]byte(strconv.Itoa(i)))
	})}
	go func() { _ = server.Serve(listener) }()
	b.Cleanup(func() { _ = server.Close() })
}
