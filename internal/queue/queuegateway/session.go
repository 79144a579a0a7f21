package queuegateway

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"
)

const (
	// loginTimeout limits the TLS handshake and the login together.
	loginTimeout = 10 * time.Second
	// prepareTimeout limits the creation of a queue.
	prepareTimeout = 5 * time.Second
)

var errUnauthorized = errors.New("missing or invalid token")

// session is the connection of one application.
type session struct {
	g      *Gateway
	cancel context.CancelFunc // closes the connection
	token  *Token             // set once, under g.mu
	// prepared holds the queues known to exist. The value is true if the reader exists too.
	prepared map[string]bool

	fromClient, fromServer *bufio.Reader
	toServer               *bufio.Writer

	mu       sync.Mutex
	toClient *bufio.Writer
}

// login has the fields of CONNECT that the gateway reads or passes on.
type login struct {
	Token        string `json:"auth_token,omitempty"`
	User         string `json:"user"`
	Password     string `json:"pass"`
	Name         string `json:"name"`
	Protocol     int    `json:"protocol"`
	Verbose      bool   `json:"verbose"`
	Headers      bool   `json:"headers"`
	NoResponders bool   `json:"no_responders"`
}

// serve returns when either side has closed the connection, or ctx ends.
func (s *session) serve(ctx context.Context, conn net.Conn, secured *tls.Config) error {
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	l, err := s.logIn(conn, secured)
	if err != nil {
		return err
	}
	server, err := (&net.Dialer{Timeout: loginTimeout}).DialContext(ctx, "tcp", s.g.cfg.Server)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	s.fromServer, s.toServer = bufio.NewReaderSize(server, bufferSize), bufio.NewWriterSize(timedWriter{server}, bufferSize)
	l.Token, l.User, l.Password, l.Name = "", s.g.cfg.User, s.g.cfg.Password, "token "+s.token.Name
	text, err := json.Marshal(l)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(timedWriter{server}, "CONNECT %s\r\n", text); err != nil {
		return err
	}
	// The server pings its clients, and closes a connection whose client is gone.
	var replies sync.WaitGroup
	replies.Go(func() {
		defer s.cancel()
		_ = s.relayReplies()
	})
	defer replies.Wait()
	defer s.cancel()
	return s.relayRequests(ctx)
}

// logIn sends the greeting that NATS clients expect before TLS, and authenticates the client.
func (s *session) logIn(conn net.Conn, secured *tls.Config) (l login, err error) {
	_ = conn.SetDeadline(time.Now().Add(loginTimeout))
	if err := s.writeInfo(conn); err != nil {
		return l, err
	}
	client := tls.Server(conn, secured)
	s.fromClient, s.toClient = bufio.NewReaderSize(client, bufferSize), bufio.NewWriterSize(timedWriter{client}, bufferSize)
	op, err := readOperation(s.fromClient)
	if err != nil {
		return l, err
	}
	if op.verb != "CONNECT" || json.Unmarshal([]byte(op.args[0]), &l) != nil || !s.g.authenticate(s, cmp.Or(l.Token, l.Password)) {
		return l, errors.Join(errUnauthorized, s.refuse("Authorization Violation"))
	}
	return l, conn.SetDeadline(time.Time{})
}

// writeInfo describes the gateway in place of the server, whose addresses applications cannot use.
func (s *session) writeInfo(w io.Writer) error {
	const info = `INFO {"server_id":"fairlead","server_name":"fairlead","version":%q,"proto":1,"headers":true,"jetstream":true,` +
		`"max_payload":%d,"auth_required":true,"tls_required":true}` + "\r\n"
	_, err := fmt.Fprintf(w, info, s.g.cfg.Version, s.g.cfg.MaxPayload)
	return err
}

// refuse sends an error worded like a NATS server's, so that clients recognize it.
func (s *session) refuse(format string, args ...any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _ = fmt.Fprintf(s.toClient, "-ERR '"+format+"'\r\n", args...) // Flush reports the error
	return s.toClient.Flush()
}

// relayRequests passes the allowed operations of the client on to the server.
func (s *session) relayRequests(ctx context.Context) error {
	for {
		op, err := readOperation(s.fromClient)
		if err != nil {
			return err
		}
		switch op.verb {
		case "PUB", "HPUB":
			err = s.publish(ctx, op)
		case "SUB":
			if inboxPattern.MatchString(op.args[0]) {
				err = op.relay(s.toServer, nil, nil)
			} else {
				err = s.refuse("Permissions Violation for Subscription to %q", op.args[0])
			}
		case "UNSUB", "PING", "PONG":
			err = op.relay(s.toServer, nil, nil)
		default:
			err = errProtocol
		}
		if err == nil && s.fromClient.Buffered() == 0 {
			err = s.toServer.Flush()
		}
		if err != nil {
			return err
		}
	}
}

func (s *session) publish(ctx context.Context, op operation) error {
	if op.size > s.g.cfg.MaxPayload || op.header > maxHeader {
		return errors.Join(errProtocol, s.refuse("Maximum Payload Violation"))
	}
	header := make([]byte, op.header)
	if _, err := io.ReadFull(s.fromClient, header); err != nil {
		return err
	}
	// In a stored message, a header without its empty line would count as damage.
	if len(header) > 0 && !bytes.HasSuffix(header, []byte("\r\n\r\n")) {
		return errors.Join(errProtocol, s.refuse("Invalid Message Header"))
	}
	to, allowed := mayPublish(s.token.Rights, op.args[0])
	if !allowed || len(op.args) > 1 && !inbox.MatchString(op.args[1]) || controlsServer(header) {
		if err := op.relay(io.Discard, header, s.fromClient); err != nil {
			return err
		}
		return s.refuse("Permissions Violation for Publish to %q", op.args[0])
	}
	s.prepare(ctx, to)
	return op.relay(s.toServer, header, s.fromClient)
}

// prepare creates a queue or its reader on first use. If that fails, the client gets the
// server's own response, and its next request tries again.
func (s *session) prepare(ctx context.Context, to target) {
	if reader, queue := s.prepared[to.queue]; to.queue == "" || queue && (reader || !to.reader) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	if err := s.g.cfg.Prepare(ctx, to.queue, to.reader); err != nil {
		s.g.cfg.Log.Debug("cannot prepare a queue for an application", "queue", to.queue, "error", err)
		return
	}
	s.prepared[to.queue] = to.reader
}

// relayReplies forwards everything except the server's INFO to the client.
func (s *session) relayReplies() error {
	for {
		op, err := readOperation(s.fromServer)
		if err != nil {
			return err
		}
		s.mu.Lock()
		if op.verb != "INFO" {
			err = op.relay(s.toClient, nil, s.fromServer)
		} else if strings.Contains(op.args[0], `"connect_info":true`) { // clients wait for this one after their first PONG
			err = s.writeInfo(s.toClient)
		}
		if err == nil && s.fromServer.Buffered() == 0 {
			err = s.toClient.Flush()
		}
		s.mu.Unlock()
		if err != nil {
			return err
		}
	}
}
