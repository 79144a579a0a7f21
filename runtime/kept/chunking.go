package kept

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxSingleMessage is the maximum size of content that is stored in the same message as its
	// header.
	maxSingleMessage = 64 << 10
	// Larger content is split into messages of pieceSize bytes, of which at most
	// maxPiecesInFlight are sent concurrently.
	pieceSize         = 512 << 10
	maxPiecesInFlight = 8
)

// inMemory returns content with its parts in memory, and their checksums.
func inMemory(c *adapterpb.Content) (whole *adapterpb.Content, parts []part, err error) {
	whole = withoutData(c)
	for n, p := range c.GetParts() {
		var data bytes.Buffer
		written, err := copyPart(&data, p)
		if err != nil {
			return nil, nil, err
		}
		whole.Parts[n].Content = &adapterpb.Part_Inline{Inline: data.Bytes()}
		parts = append(parts, written)
	}
	return whole, parts, nil
}

// pieces is the subject prefix shared by the pieces of one copy.
type pieces string

func (p pieces) all() string                  { return string(p) + ".>" }
func (p pieces) subject(part, n int) string   { return fmt.Sprintf("%s.%d.%d", p, part, n) }
func piecesOf(record, name string) (p pieces) { return pieces(pieceSubjects(record) + "." + name) }

// upload stores the parts of large content in pieces. When it returns nil, all are stored.
func (p pieces) upload(ctx context.Context, s *session, c *adapterpb.Content) (parts []part, err error) {
	for n, from := range c.GetParts() {
		sending, sendCtx := errgroup.WithContext(ctx)
		sending.SetLimit(maxPiecesInFlight)
		w := &pieceWriter{send: func(i int, data []byte) error {
			sending.Go(func() error {
				return retry(sendCtx, func(ctx context.Context) error {
					_, err := s.js.Publish(ctx, p.subject(n, i), data)
					return err
				})
			})
			return sendCtx.Err()
		}}
		written, err := copyPart(w, from)
		if err == nil {
			err = w.flush()
		}
		if err := errors.Join(sending.Wait(), err); err != nil {
			return nil, err
		}
		parts = append(parts, written)
	}
	return parts, nil
}

// pieceWriter splits its input into pieces.
type pieceWriter struct {
	send func(n int, data []byte) error
	n    int
	data []byte
}

func (w *pieceWriter) Write(b []byte) (written int, err error) {
	for len(b) > 0 {
		if w.data == nil {
			w.data = make([]byte, 0, pieceSize) // the previous buffer is still being sent
		}
		n := min(len(b), pieceSize-len(w.data))
		w.data, b, written = append(w.data, b[:n]...), b[n:], written+n
		if len(w.data) == pieceSize {
			if err := w.flush(); err != nil {
				return written, err
			}
		}
	}
	return written, nil
}

func (w *pieceWriter) flush() error {
	if len(w.data) == 0 {
		return nil
	}
	data := w.data
	w.data, w.n = nil, w.n+1
	return w.send(w.n-1, data)
}

// download writes the parts of large content to files in dir, and sets c's parts to them.
func (p pieces) download(ctx context.Context, s *session, h *header, c *adapterpb.Content, dir string) error {
	for n, to := range c.GetParts() {
		path := partFile(dir, n)
		if err := writeFile(path, func(f *os.File) error { return p.copyTo(ctx, s, f, n, h.Parts[n].Size) }); err != nil {
			return err
		}
		if err := readPart(path, h.Parts[n], to); err != nil {
			return err
		}
	}
	return nil
}

func (p pieces) copyTo(ctx context.Context, s *session, to io.Writer, part int, size int64) error {
	for i := 0; int64(i)*pieceSize < size; i++ {
		m, err := lastOf(ctx, s, p.subject(part, i))
		if err != nil {
			return fmt.Errorf("piece %d of part %d: %w", i, part, err)
		}
		if _, err := to.Write(m.Data); err != nil {
			return err
		}
	}
	return nil
}

// lastOf returns the message with a subject. The error is jetstream.ErrMsgNotFound if there is none.
func lastOf(ctx context.Context, s *session, subject string) (m *jetstream.RawStreamMsg, err error) {
	err = retry(ctx, func(ctx context.Context) error {
		m, err = s.stream.GetLastMsgForSubject(ctx, subject)
		return err
	})
	return m, err
}

// subjects is the prefix of all subjects in the content stream.
const subjects = "kept."

func token(name string, bytes int) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:bytes])
}

func ownerSubject(record string) string     { return subjects + "owner." + token(record, 8) }
func itemSubjects(record string) string     { return subjects + "item." + token(record, 8) }
func itemSubject(record, key string) string { return itemSubjects(record) + "." + token(key, 16) }
func pieceSubjects(record string) string    { return subjects + "piece." + token(record, 8) }
