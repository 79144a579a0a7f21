package sdk_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

type uploadProperties struct {
	Listen  string `json:"listen" jsonschema:"required" jsonschema_description:"Address to listen on, as host:port."`
	MaxSize int64  `json:"max_size" jsonschema:"default=33554432" jsonschema_description:"Maximum size of an upload in bytes."`
}

const (
	maxUploads      = 16
	transferTimeout = time.Minute
)

// uploads gets its Run method from sdk.Intake.
type uploads struct {
	sdk.Intake
	maxSize int64
	log     *slog.Logger
	stop    context.CancelFunc
	workers sync.WaitGroup
}

func openUploads(ctx context.Context, p uploadProperties, env sdk.Env) (sdk.PushedSource, error) {
	u := &uploads{maxSize: p.MaxSize, log: env.Log, stop: func() {}}
	if env.Examining {
		return u, nil
	}
	listener, err := sdk.Listen(ctx, p.Listen)
	if err != nil {
		return nil, err // the runtime tries again, and the host is not ready meanwhile
	}
	running, cancel := context.WithCancel(context.Background()) // ctx ends when this function returns
	u.stop = func() {
		cancel()
		listener.Close()
	}
	for range maxUploads {
		u.workers.Go(func() { u.accept(running, listener) })
	}
	return u, nil
}

func (u *uploads) Close() error {
	u.stop()
	u.workers.Wait()
	return nil
}

func (u *uploads) accept(ctx context.Context, listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err == nil {
			u.serve(ctx, conn)
			continue
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
			u.log.Warn("cannot accept a connection", "error", err)
		}
	}
}

func (u *uploads) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	_ = conn.SetReadDeadline(time.Now().Add(transferTimeout))
	r := bufio.NewReader(conn)
	if _, err := r.Peek(1); err != nil { // an idle connection must not delay a drain
		return
	}

	end, ok := u.Begin() // the source now stays open for this request
	defer end()
	outcome := sdk.Unavailable
	if ok {
		outcome = u.receive(ctx, r)
	}
	_ = conn.SetWriteDeadline(time.Now().Add(transferTimeout))
	fmt.Fprintln(conn, outcome)
}

func (u *uploads) receive(ctx context.Context, r *bufio.Reader) sdk.Outcome {
	header, err := r.ReadSlice('\n')
	if err != nil {
		return sdk.Rejected
	}
	var sender, id string // a real listener authenticates the sender
	var size int64
	if _, err := fmt.Sscan(string(header), &sender, &id, &size); err != nil || size < 0 || size > u.maxSize {
		return sdk.Rejected
	}

	var content sdk.Buffer
	defer content.Close()
	if _, err := io.CopyN(&content, r, size); err != nil {
		u.log.Warn("cannot receive an upload", "sender", sender, "error", err)
		return sdk.Unavailable
	}
	answer := u.Submit(ctx, sdk.Request{
		Key:     sender + " " + id, // a repeat gets the first answer
		Content: &content,
		Feed:    sender, // stored requests keep their order
		Context: map[string]string{"upload.sender": sender},
	})
	return answer.Outcome
}

var uploadAdapter = sdk.Adapter{
	Name: "upload", Version: "1.0.0", Summary: "Receives uploads over TCP.",
	Receive: sdk.Pushed(openUploads, sdk.Listens()),
	Context: []string{"upload.sender"},
}

// This listener receives one upload on each connection. A client sends the line "SENDER ID SIZE" and
// then the content. It gets the outcome as a line, and only "accepted" means success.
func ExampleIntake() { sdk.Serve(uploadAdapter) }
