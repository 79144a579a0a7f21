package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

// resumeFrom is how much of a file is worth going on with when the connection breaks. Less is
// read again, by the next attempt.
const resumeFrom = 1 << 20

// resumePauses are the pauses before the attempts to go on. There is none before the first, because
// often only the connection broke.
var resumePauses = []time.Duration{0, time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second}

// Open reads a file to its end, and compares the file with its listing before and after, so that no
// file is delivered that was written to or replaced meanwhile.
func (s *source) Open(ctx context.Context, item sdk.Item) (*sdk.Content, error) {
	l, err := listedOf(item)
	if err == nil {
		err = checkName(s.server, s.join(l.name))
	}
	if err != nil {
		return nil, err
	}
	r := &reading{source: s, listed: l, ctx: ctx, opened: time.Now()}
	if interval := s.Taking.RetakeInterval.D(); interval > 0 {
		s.retakes.noteRead(l.name, r.opened, interval)
	}
	if err := r.open(); err != nil {
		return nil, r.explain(err)
	}
	return sdk.Body(r), nil
}

// reading reads one file. It is for a single goroutine.
type reading struct {
	source *source
	listed listed
	ctx    context.Context
	opened time.Time
	path   string        // under which it was opened last
	file   io.ReadCloser // nil if it broke off and could not be opened again
	n      int64         // how much was read
	ended  bool
	failed error

	resumedAt int64 // where it went on last
	attempts  int   // to go on, since there was progress
}

// open opens the file at the position of the reading.
func (r *reading) open() error {
	s, l := r.source, r.listed
	if s.Taking.Claim {
		if err := s.claim(r.ctx, l); err != nil {
			return err
		}
	}
	// Of a small file the look at the end is enough.
	if s.Near || !s.Far && l.size > resumeFrom || r.n > 0 || s.Far && s.Taking.Claim {
		if err := s.same(r.ctx, l); err != nil {
			return err
		}
	}
	r.path = s.path(l)
	file, err := openSized(r.ctx, s.server, r.path, r.n, l.size)
	if errors.Is(err, fs.ErrNotExist) {
		return s.missing(r.ctx, l, err)
	}
	if err == nil {
		r.file = file
	}
	return err
}

// Read implements [io.Reader].
func (r *reading) Read(p []byte) (n int, err error) {
	for r.failed == nil && !r.ended {
		n, err = r.file.Read(p)
		r.n += int64(n)
		switch {
		case err == io.EOF:
			r.ended = true
		case err != nil:
			r.failed = r.goOn(err)
		}
		if limit := r.source.filter.Limit(); limit > 0 && r.n > limit {
			r.failed = sdk.Permanent(fmt.Errorf("it has more than max_size, %d bytes; it stays where it is", limit))
			return 0, r.explain(r.failed)
		}
		if n > 0 || len(p) == 0 {
			return n, nil
		}
	}
	if r.failed != nil {
		return 0, r.explain(r.failed)
	}
	return 0, io.EOF
}

// goOn reopens the file where the reading broke off, if enough had been read. It returns the reason
// if it does not. By now the name may belong to another version, and two versions must not be put
// together.
func (r *reading) goOn(broke error) error {
	changesUnseen := r.listed.coarse || r.source.Taking.StableFor.D() < 2*r.source.TimePrecision
	if isAnswer(broke) || r.n < resumeFrom || changesUnseen {
		return broke
	}
	_ = r.file.Close() // it broke
	r.file = nil
	if r.n-r.resumedAt >= resumeFrom {
		r.resumedAt, r.attempts = r.n, 0
	}
	for ; r.attempts < len(resumePauses); r.attempts++ {
		if !pause.For(r.ctx, resumePauses[r.attempts]) {
			return broke
		}
		err := r.open()
		if err == nil {
			r.attempts++
			return nil
		}
		if sdk.IsGone(err) || errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		broke = err
	}
	return broke
}

// Close returns an error unless one whole version of the file was read.
func (r *reading) Close() error {
	var err error
	if r.file != nil {
		err = r.file.Close()
	}
	if r.failed == nil && !r.ended {
		r.measure()
		r.failed = errors.New("given up")
	}
	if r.failed != nil {
		return r.explain(r.failed)
	}
	if err == nil {
		err = r.check()
	}
	if err != nil {
		return r.explain(err)
	}
	return nil
}

func (r *reading) explain(err error) error {
	return fmt.Errorf("read %q after %d of %d bytes: %w", Text(r.listed.name), r.n, r.listed.size, err)
}
