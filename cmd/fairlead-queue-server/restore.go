package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats-server/v2/server/archive"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
)

const (
	// restoreTimeout limits one request of a restore.
	restoreTimeout = 15 * time.Second
	// chunkMessages limits a chunk. The server syncs each message, and aborts if a chunk takes 5 s.
	chunkMessages = 32
)

// restoreStream creates a stream through JetStream's restore API, which is the only way to store
// messages with their original sequence numbers and times.
func restoreStream(ctx context.Context, conn *nats.Conn, dump queuedump.Dir, s queuedump.Stream) error {
	state := server.StreamState{Msgs: s.State.Msgs, FirstSeq: s.State.FirstSeq, LastSeq: s.State.LastSeq, Consumers: len(s.Readers)}
	request, err := json.Marshal(map[string]any{"config": s.Config, "state": state})
	if err != nil {
		return err
	}
	u := &upload{ctx: ctx, conn: conn}
	if u.subject, err = u.request(fmt.Sprintf(server.JSApiStreamRestoreT, s.Config.Name), request); err != nil {
		return err
	}
	err = writeArchive(u, state, dump, s)
	_, endErr := u.request(u.subject, nil) // an empty chunk ends the restore, even a failed one
	return errors.Join(err, endErr)
}

// upload sends each write as one chunk of a restore.
type upload struct {
	ctx     context.Context
	conn    *nats.Conn
	subject string
}

func (u *upload) Write(chunk []byte) (int, error) {
	if len(chunk) == 0 {
		return 0, nil
	}
	_, err := u.request(u.subject, chunk)
	return len(chunk), err
}

func (u *upload) request(subject string, data []byte) (deliverSubject string, err error) {
	ctx, cancel := context.WithTimeout(u.ctx, restoreTimeout)
	defer cancel()
	reply, err := u.conn.RequestWithContext(ctx, subject, data)
	if err != nil || len(reply.Data) == 0 {
		return "", err
	}
	var response server.JSApiStreamRestoreResponse
	if err := json.Unmarshal(reply.Data, &response); err != nil {
		return "", err
	}
	err = response.ToError()
	if server.IsNatsErr(err, server.JSStorageResourcesExceededErr, server.JSAccountResourcesExceededErr) {
		err = fmt.Errorf("%w; raise queue_server.max_bytes", err)
	}
	return response.DeliverSubject, err
}

// writeArchive writes a stream in NATS's snapshot format: its state, its consumers, its messages,
// and an empty entry.
func writeArchive(w io.Writer, state server.StreamState, dump queuedump.Dir, s queuedump.Stream) error {
	compressed := s2.NewWriter(w, s2.WriterConcurrency(1), s2.WriterBlockSize(256<<10))
	a := archiveWriter{archive.NewWriter(compressed)}
	if err := a.addJSON("state.json", state); err != nil {
		return err
	}
	for _, r := range s.Readers {
		r.Config.Replicas = 0 // as many as the stream
		consumer := map[string]any{"config": r.Config, "state": consumerState(r, s.State)}
		if err := a.addJSON("consumers/"+r.Config.Durable, consumer); err != nil {
			return err
		}
	}
	count := 0
	err := dump.Messages(s, func(m queuedump.Message) error {
		entry := archive.Header{Name: m.Subject, Sequence: m.Sequence, Timestamp: m.Time.UnixNano()}
		if err := a.add(entry, m.Header, m.Data); err != nil {
			return err
		}
		if count++; count%chunkMessages != 0 {
			return nil
		}
		return compressed.Flush()
	})
	if err != nil {
		return err
	}
	return errors.Join(a.add(archive.Header{}, nil, nil), a.Close(), compressed.Close())
}

type archiveWriter struct{ *archive.Writer }

func (a archiveWriter) add(entry archive.Header, header, payload []byte) error {
	entry.HeaderSize = int64(len(header))
	entry.PayloadSize = int64(len(payload))
	if err := a.WriteHeader(&entry); err != nil {
		return err
	}
	_, err := a.Write(slices.Concat(header, payload))
	return err
}

func (a archiveWriter) addJSON(name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return a.add(archive.Header{Name: name}, nil, data)
}

// consumerState returns a reader's position as if each message had been delivered once.
func consumerState(r queuedump.Reader, stream jetstream.StreamState) server.ConsumerState {
	// A surviving reader can be ahead of its queue's replica, and must not skip new messages.
	delivered := min(r.Delivered, stream.LastSeq)
	floor := delivered
	pending := map[uint64]*server.Pending{}
	overdue := time.Now().Add(-r.Config.AckWait).UnixNano()
	for _, sequence := range r.Pending {
		if stream.FirstSeq <= sequence && sequence <= delivered {
			pending[sequence] = &server.Pending{Sequence: sequence, Timestamp: overdue}
			floor = min(floor, sequence-1)
		}
	}
	return server.ConsumerState{
		Delivered: server.SequencePair{Consumer: delivered, Stream: delivered},
		AckFloor:  server.SequencePair{Consumer: floor, Stream: floor},
		Pending:   pending,
	}
}
