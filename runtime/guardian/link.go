package guardian

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// LinkEnv is the environment variable that tells the runtime the link's file descriptor.
	LinkEnv = "FAIRLEAD_GUARDIAN_LINK"

	// maxMessage is the maximum size of a message on the link, in bytes. maxPeers is the maximum
	// number of addresses in it, and is already more than the guardian can notify in time.
	maxMessage = 32 << 10
	maxPeers   = 64
	// linkTimeout is how long each side waits for the other. The link's buffer holds hundreds of
	// messages, so a sender blocks only if the guardian is stopped.
	linkTimeout = time.Second
)

// handshake is the only message from the guardian to the runtime.
type handshake struct {
	Certifier []byte `json:"certifier"`
}

// report is a message from the runtime to the guardian. The link preserves message
// boundaries.
type report struct {
	Beat     bool     `json:"beat,omitempty"`
	Ready    bool     `json:"ready,omitempty"`
	Refused  bool     `json:"refused,omitempty"`
	HasPeers bool     `json:"told,omitempty"` // Peers is set, even if empty
	Peers    []string `json:"peers,omitempty"`
}

// merge combines r with an older unsent report.
func (r report) merge(older report) report {
	r.Beat = r.Beat || older.Beat
	r.Ready = r.Ready || older.Ready
	r.Refused = r.Refused || older.Refused
	if !r.HasPeers {
		r.HasPeers, r.Peers = older.HasPeers, older.Peers
	}
	return r
}

// Link is a runtime's connection to its guardian. Safe for concurrent use; only Close blocks. A
// process without a guardian has a nil Link, whose methods do nothing.
type Link struct {
	conn      net.Conn
	certifier []byte
	// orphaned is called if the guardian exits before Close.
	orphaned func()

	mu      sync.Mutex
	unsent  report // merged reports, so that a slow guardian costs no memory
	closing bool

	wake  chan struct{} // signals an unsent report, or closing
	tasks sync.WaitGroup
}

// newLink reads the guardian's handshake from the connection, and owns the connection from
// then on.
func newLink(conn net.Conn, orphaned func()) (*Link, error) {
	l := &Link{conn: conn, orphaned: orphaned, wake: make(chan struct{}, 1)}
	if err := l.readHandshake(); err != nil {
		return nil, errors.Join(fmt.Errorf("read handshake from the guardian: %w", err), conn.Close())
	}
	l.tasks.Go(l.sendLoop)
	l.tasks.Go(l.receiveLoop)
	// The first report also tells the guardian that the process now handles signals.
	l.Beat()
	return l, nil
}

func (l *Link) readHandshake() error {
	if err := l.conn.SetReadDeadline(time.Now().Add(linkTimeout)); err != nil {
		return err
	}
	var g handshake
	if err := receive(l.conn, &g); err != nil {
		return err
	}
	l.certifier = g.Certifier
	return l.conn.SetReadDeadline(time.Time{})
}

// Certifier returns the SHA-256 of the proof by which the guardian will certify this
// process's death; nil without a guardian.
func (l *Link) Certifier() []byte {
	if l == nil {
		return nil
	}
	return slices.Clone(l.certifier)
}

// SetPeers sets the cluster addresses of the other nodes, as host:port, in the order in
// which the guardian should notify them of this node's death: the leader first. Only the
// first 64 are used.
func (l *Link) SetPeers(addresses []string) {
	addresses = addresses[:min(len(addresses), maxPeers)]
	l.queue(report{HasPeers: true, Peers: slices.Clone(addresses)})
}

// Ready reports that the node is serving.
func (l *Link) Ready() { l.queue(report{Ready: true}) }

// Beat reports that the node is not stuck. It should be called from the main loop, at least
// once a second.
func (l *Link) Beat() { l.queue(report{Beat: true}) }

// Refuse reports that the process is about to exit because of an invalid configuration, so a
// restart would not help. The exit status alone is ambiguous, because a Go panic has the same
// status as a usage error.
func (l *Link) Refuse() { l.queue(report{Refused: true}) }

func (l *Link) queue(r report) {
	if l == nil {
		return
	}
	l.mu.Lock()
	if !l.closing {
		l.unsent = r.merge(l.unsent)
	}
	l.mu.Unlock()
	l.wakeSender()
}

func (l *Link) wakeSender() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// Close flushes the unsent reports, which takes at most a few seconds, and closes the link. It
// is idempotent.
func (l *Link) Close() error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	l.closing = true
	l.mu.Unlock()
	l.wakeSender()
	l.tasks.Wait()
	return nil
}

// sendLoop sends the merged reports until Close.
func (l *Link) sendLoop() {
	defer l.conn.Close() // ends receiveLoop
	for range l.wake {
		l.mu.Lock()
		r, closing := l.unsent, l.closing
		l.unsent = report{}
		l.mu.Unlock()
		if err := l.send(r); errors.Is(err, os.ErrDeadlineExceeded) {
			// The guardian is stopped. Merge this report into the next one; there are several
			// per second.
			l.mu.Lock()
			l.unsent = l.unsent.merge(r)
			l.mu.Unlock()
		} // After any other error the guardian is gone, which receiveLoop notices.
		if closing {
			return
		}
	}
}

func (l *Link) send(r report) error {
	if !r.Beat && !r.Ready && !r.Refused && !r.HasPeers {
		return nil
	}
	if err := l.conn.SetWriteDeadline(time.Now().Add(linkTimeout)); err != nil {
		return err
	}
	return transmit(l.conn, r)
}

// receiveLoop waits for the link to close. Unless this process closed it, that means that the
// guardian has exited.
func (l *Link) receiveLoop() {
	for {
		n, err := l.conn.Read(make([]byte, 1))
		if err == nil && n > 0 {
			continue // a guardian of a later version may send further messages
		}
		l.mu.Lock()
		closing := l.closing
		l.mu.Unlock()
		if !closing {
			l.orphaned()
		}
		return
	}
}

func transmit(conn net.Conn, message any) error {
	data, err := json.Marshal(message)
	if err != nil {
		return err
	}
	if len(data) > maxMessage {
		return fmt.Errorf("link message is %d bytes, over the limit of %d", len(data), maxMessage)
	}
	_, err = conn.Write(data)
	return err
}

func receive(conn net.Conn, message any) error {
	buffer := make([]byte, maxMessage)
	n, err := conn.Read(buffer)
	if err != nil {
		return err
	}
	if n == 0 {
		return net.ErrClosed // messages are never empty, so this is the end of the connection
	}
	return json.Unmarshal(buffer[:n], message)
}
