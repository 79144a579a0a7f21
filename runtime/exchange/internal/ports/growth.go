package ports

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// finalGrowthTimeout is the timeout for telling an adapter that the content is broken.
const finalGrowthTimeout = 5 * time.Second

// errAnswered ends reportGrowth when the port has answered.
var errAnswered = errors.New("answered")

// reportGrowth reports read progress to the port's handler until the content is complete, the
// handler exits, or ctx is done. If ctx is canceled for any reason other than the port's reply,
// the handler is told that the content is broken, so that it aborts the send.
func reportGrowth(ctx context.Context, c *growing.Content, link Link, call uint64) {
	for reported := int64(-1); ; {
		now, changed := c.State()
		if now.Ended() || now.Available > reported {
			reported = now.Available
			if err := link.Send(ctx, growthMessage(call, now)); err == nil && now.Ended() {
				return
			}
		}
		select {
		case <-changed:
		case <-link.Done():
			return
		case <-ctx.Done():
			if !errors.Is(context.Cause(ctx), errAnswered) {
				last, cancel := context.WithTimeout(context.Background(), finalGrowthTimeout)
				defer cancel()
				_ = link.Send(last, growthMessage(call, growing.State{Broken: errors.New("the send was canceled")}))
			}
			return
		}
	}
}

func growthMessage(call uint64, s growing.State) *adapterpb.ToAdapter {
	m := &adapterpb.Growth{Call: call, Available: s.Available, Sha256: s.SHA256}
	if s.Broken != nil {
		m.Broken = s.Broken.Error()
	}
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Growth{Growth: m}}
}

// growingReader reads a spool file that is still being written. It returns io.EOF only once the
// content is complete.
type growingReader struct {
	ctx     context.Context
	file    *os.File
	content *growing.Content
	read    int64
}

// Read implements io.Reader.
func (r *growingReader) Read(p []byte) (int, error) {
	now, err := r.content.Await(r.ctx, r.read)
	switch left := now.Available - r.read; {
	case err != nil:
		return 0, err
	case now.Broken != nil:
		return 0, now.Broken
	case left > 0:
		n, err := r.file.Read(p[:min(int64(len(p)), left)])
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF // the file is shorter than reported
		}
		r.read += int64(n)
		return n, err
	}
	return 0, io.EOF
}

// Complete records that the whole item has been read. Streamed content must consist of the
// single part that was announced.
func Complete(g *growing.Content, parts []*adapterpb.Part) {
	if len(parts) != 1 {
		g.Break(errors.New("the content no longer has a single part"))
		return
	}
	g.Complete(parts[0].GetSize(), parts[0].GetSha256())
}
