//go:build linux

package combinations

import (
	"bufio"
	"context"
	"net"
	"strconv"
	"sync"

	"github.com/fairlead-io/fairlead/internal/freeport"
)

// replyStep is the moment when a receiver has stored a message and not yet confirmed it.
const replyStep = "REPLY"

// receiver is an HTTP or MLLP destination. An outage closes its port and its connections.
type receiver struct {
	protocol wireProtocol
	address  string
	release  func()
	onStep   func(command string)
	// stop is nil during an outage.
	stop   context.CancelFunc
	served sync.WaitGroup

	mu                    sync.Mutex
	rejecting, honorsKeys bool
	seen                  map[string]bool
	received              int64
	untaken               []taken
}

func newReceiver(protocol wireProtocol, onStep func(string)) (*receiver, error) {
	port, release, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	s := &receiver{protocol: protocol, address: "127.0.0.1:" + strconv.Itoa(port), release: release, onStep: onStep, seen: map[string]bool{}}
	return s, s.setDown(false)
}

func (s *receiver) server() string        { return s.address }
func (s *receiver) announce(string) error { return nil }

func (s *receiver) close() {
	_ = s.setDown(true)
	s.release()
}

func (s *receiver) setDown(down bool) error {
	switch {
	case down && s.stop != nil:
		s.stop()
		s.served.Wait()
		s.stop = nil
	case !down && s.stop == nil:
		l, err := net.Listen("tcp", s.address)
		if err != nil {
			return err
		}
		var ctx context.Context
		ctx, s.stop = context.WithCancel(context.Background())
		s.served.Go(func() { <-ctx.Done(); l.Close() })
		s.served.Go(func() { s.accept(ctx, l) })
	}
	return nil
}

func (s *receiver) accept(ctx context.Context, l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.served.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			for r := bufio.NewReader(conn); err == nil; {
				err = s.protocol.serve(r, conn, s.store)
			}
		})
	}
}

// store reports whether the receiver accepts a message.
func (s *receiver) store(key string, data []byte) bool {
	s.mu.Lock()
	repeat := s.honorsKeys && s.seen[key]
	accepted := repeat || !s.rejecting
	if accepted && !repeat {
		s.received++
		s.seen[key], s.untaken = true, append(s.untaken, taken{data: data, rank: s.received})
	}
	s.mu.Unlock()
	if accepted {
		s.onStep(replyStep)
	}
	return accepted
}

func (s *receiver) configure(port tree) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.honorsKeys = get[bool](port, "endpoint", "idempotent")
}

func (s *receiver) setRejecting(rejecting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rejecting = rejecting
}

func (s *receiver) take() (got []taken, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	got, s.untaken = s.untaken, nil
	return got, nil
}
