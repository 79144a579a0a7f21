//go:build linux

package combinations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

const (
	// nodeIPVariable gives each node a loopback address of its own, so that all can listen on one port.
	nodeIPVariable = "COMBINATIONS_NODE_IP"
	// connections is how many requests a sender has in flight, unless its location is ordered.
	connections = 4
	repeatAfter = 100 * time.Millisecond
	// answerWithin exceeds the timeout of every listener.
	answerWithin = 40 * time.Second
	// loseEvery means that the first answer to one in so many requests is lost.
	loseEvery = 5
)

func nodeIP(node int) string { return fmt.Sprint("127.0.0.", node+1) }

// request is a message that its sender repeats until it is accepted or rejected.
type request struct {
	// number is that of its first input.
	number int
	name   string
	body   []byte

	busy, lostAnswer bool
	due              time.Time
	attempts         int
}

// answer is what a sender learns from one attempt. The zero value asks for a repeat.
type answer struct {
	accepted bool
	// message is the ID of the message that the request has become, if the answer has it.
	message string
	// rejection is the text of a final refusal.
	rejection string
	// status is the HTTP status of a rejection. partial: the rejection does not say that no port has the message.
	status  int
	partial bool
	// relayed: it is the destination's own response.
	relayed bool
	// attempt counts from 1.
	attempt int
	at      time.Time
	// err is an answer that the sender should never get.
	err error
}

func (a answer) String() string { return cmp.Or(a.rejection, "with success") }

// sender is a client of a listener. An input is at this source until it has a final answer.
type sender struct {
	protocol    wireProtocol
	port, nodes int
	release     func()
	cancel      context.CancelFunc
	workers     sync.WaitGroup

	mu                sync.Mutex
	pending, finished []*request
	answers           map[int][]answer // the final ones, by the request's number
	attempts          int
	ordered, down     bool
	rejected          map[int]string
	messages          map[int]string // the latest message ID, by the request's number
	err               error
}

func newSender(protocol wireProtocol, nodes int) (*sender, error) {
	port, release, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &sender{protocol: protocol, port: port, nodes: nodes, release: release, cancel: cancel, rejected: map[int]string{}, messages: map[int]string{}}
	s.answers = map[int][]answer{}
	for range connections {
		s.workers.Go(func() { s.work(ctx) })
	}
	return s, nil
}

func (s *sender) server() string { return fmt.Sprintf("${env:%s}:%d", nodeIPVariable, s.port) }

func (s *sender) close() {
	s.cancel()
	s.workers.Wait()
	s.release()
}

// setDown makes the network lose the first answer to every request.
func (s *sender) setDown(down bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
	return nil
}

func (s *sender) configure(location tree) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ordered = get[bool](location, "ordered")
}

func (s *sender) put(inputs []*input, _ bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var body []byte
	for _, in := range inputs {
		if body = append(body, in.content()...); in.line == in.lines {
			s.pending, body = append(s.pending, &request{number: in.file(), name: in.name, body: body}), nil
		}
	}
	return nil
}

func (s *sender) present() (map[int]bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := map[int]bool{}
	for _, q := range s.pending {
		found[q.number] = true
	}
	return found, s.err
}

// takeRejections returns the rejections since the last call, by the request's number.
func (s *sender) takeRejections() map[int]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer clear(s.rejected)
	return maps.Clone(s.rejected)
}

// messageOf returns the message ID of a request, or "".
func (s *sender) messageOf(number int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.messages[number]
}

// withdraw stops repeating a request, as a partner does when an operator has discarded it.
func (s *sender) withdraw(number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending = slices.DeleteFunc(s.pending, func(q *request) bool { return q.number == number })
}

func (s *sender) work(ctx context.Context) {
	tick := time.NewTicker(consumeEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		if q, node := s.next(); q != nil {
			s.record(q, s.attempt(ctx, q, node))
		} else {
			<-tick.C
		}
	}
}

// next returns a request that is due, or nil, and the node to try first.
func (s *sender) next() (*request, int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, q := range s.pending {
		if !q.busy && time.Now().After(q.due) && (i == 0 || !s.ordered) {
			q.busy = true
			s.attempts++
			return q, s.attempts
		}
	}
	return nil, 0
}

// attempt sends a request to the first node that listens, like a load balancer.
func (s *sender) attempt(ctx context.Context, q *request, first int) answer {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	for i := range s.nodes {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(nodeIP((first+i)%s.nodes), strconv.Itoa(s.port)))
		if err == nil {
			context.AfterFunc(ctx, func() { conn.Close() })
			return s.protocol.ask(conn, q)
		}
	}
	return answer{}
}

func (s *sender) record(q *request, a answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a.err != nil && s.err == nil {
		s.err = errors.Join(fmt.Errorf("unexpected answer to the request for input %d", q.number), a.err)
	}
	if a.message != "" {
		s.messages[q.number] = a.message
	}
	i := slices.Index(s.pending, q)
	if i < 0 {
		return // withdrawn
	}
	s.pending = slices.Delete(s.pending, i, i+1)
	final := a.accepted || a.rejection != ""
	if q.attempts++; final {
		a.attempt, a.at = q.attempts, time.Now()
		s.answers[q.number] = append(s.answers[q.number], a)
	}
	if final && (q.lostAnswer || !s.down && q.number%loseEvery != 0) {
		if !a.accepted {
			s.rejected[q.number] = a.rejection
		}
		q.busy, s.finished = false, append(s.finished, q)
		return
	}
	q.busy, q.lostAnswer, q.due = false, q.lostAnswer || final, time.Now().Add(repeatAfter)
	if !s.ordered {
		i = len(s.pending) // a request that is blocked must not starve the others
	}
	s.pending = slices.Insert(s.pending, i, q)
}
