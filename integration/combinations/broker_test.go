//go:build linux

package combinations

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
)

const (
	streamName = "ORDERS"
	// subjectPrefix is followed by a port's section, if it has one.
	subjectPrefix = "orders.to"
)

// broker is a destination with one JetStream stream. Fairlead reaches it through a proxy, which
// simulates outages and pauses.
type broker struct {
	*tcpServer
	nats     *natsd.Server
	consumer *nats.Conn
	stream   jetstream.Stream
	// consumed is the sequence number of the last message that the consumer has taken.
	consumed uint64

	mu sync.Mutex
	// nextPause starts with the next published message.
	nextPause   time.Duration
	pausedUntil time.Time
}

func newBroker(dir string) (*broker, error) {
	server, err := natsd.Start(natsd.Config{Dir: dir})
	if err != nil {
		return nil, err
	}
	b := &broker{nats: server}
	if err = b.createStream(); err == nil {
		b.tcpServer, err = newTCPServer(b.proxy)
	}
	if err != nil {
		b.consumer.Close()
		server.Stop()
	}
	return b, err
}

func (b *broker) createStream() (err error) {
	if b.consumer, err = nats.Connect(b.nats.URL(), nats.Timeout(commandWithin)); err != nil {
		return err
	}
	js, err := jetstream.New(b.consumer, jetstream.WithDefaultTimeout(commandWithin))
	if err == nil {
		b.stream, err = js.CreateStream(context.Background(), jetstream.StreamConfig{Name: streamName, Subjects: []string{"orders.>"}})
	}
	return err
}

func (b *broker) setRejecting(bool)     {}
func (b *broker) announce(string) error { return nil }

func (b *broker) close() {
	b.tcpServer.close()
	b.consumer.Close()
	b.nats.Stop()
}

func (b *broker) take() (got []taken, err error) {
	for {
		m, err := b.stream.GetMsg(context.Background(), b.consumed+1)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return got, nil
		} else if err != nil {
			return got, err
		}
		b.consumed++
		got = append(got, taken{data: m.Data, rank: int64(m.Sequence), section: strings.TrimPrefix(m.Subject, subjectPrefix)})
	}
}

// proxy holds a client's data during a pause and forwards it afterward, as the socket of a frozen
// server would.
func (b *broker) proxy(ctx context.Context, client net.Conn) {
	server, err := net.Dial("tcp", b.nats.Addr())
	if err != nil {
		return
	}
	var replies sync.WaitGroup
	defer replies.Wait()
	defer server.Close()
	replies.Go(func() {
		_, _ = io.Copy(client, server)
		client.Close()
	})
	for buf := make([]byte, 32<<10); ; {
		n, err := client.Read(buf)
		if err != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(b.pauseEnd(buf[:n]))):
		}
		if _, err := server.Write(buf[:n]); err != nil {
			return
		}
	}
}

// pauseEnd returns the end of the latest pause. It starts a pending one if data publishes a message.
func (b *broker) pauseEnd(data []byte) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.nextPause > 0 && bytes.Contains(data, []byte("PUB "+subjectPrefix)) {
		b.pausedUntil, b.nextPause = time.Now().Add(b.nextPause), 0
	}
	return b.pausedUntil
}

func (b *broker) pauseAtNextMessage(d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.nextPause = d
}

// pause makes a broker or a mail server stop answering when it receives the next message.
func (r *run) pause(e event) error {
	if p, ok := r.world.places[baseOf(e.At)].(interface{ pauseAtNextMessage(time.Duration) }); ok {
		p.pauseAtNextMessage(time.Duration(e.Seconds) * time.Second)
	}
	return nil
}

// notePauses records the pauses that have started as outages.
func (r *run) notePauses() {
	for name, p := range r.world.places {
		if b, ok := p.(*broker); ok {
			if f := (fault{place: name, until: b.pauseEnd(nil)}); !f.until.IsZero() && !slices.Contains(r.faults, f) {
				r.faults = append(r.faults, f)
			}
		}
	}
}
