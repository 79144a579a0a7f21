package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

// resumeFrom is the minimum progress at which an interrupted transfer is resumed. Below it, the
// next attempt starts over.
const resumeFrom = 1 << 20

// resumePauses are the delays before each attempt to resume. The first is zero because often
// only the connection failed.
var resumePauses = []time.Duration{0, time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second}

// Open reads a file and compares it with its listing before and after, so that a file modified
// or replaced during the read is never delivered.
func (s *source) Open(ctx context.Context, item sdk.Item) (*sdk.Content, error) {
	l, err := listedOf(item)
	if err == nil {
		err = checkName(s.server, s.join(l.name))
	}
	if err != nil {
		return nil, err
	}
	if l.held {
		return nil, sdk.Busy(reasons.Mark(reasons.StaleDone, errors.New(reasons.StaleDoneText)))
	}
	properties, err := s.doneContext(ctx, l)
	if err != nil {
		return nil, err
	}
	r := &fileReader{source: s, listed: l, ctx: ctx, opened: time.Now()}
	if s.needsDigest() && l.tag == "" {
		r.digest = &digest{}
	}
	if interval := s.Taking.RetakeInterval.D(); interval > 0 {
		s.retakes.noteRead(l.name, r.opened, interval)
	}
	if err := r.open(); err != nil {
		r.admission.end()
		return nil, r.explain(err)
	}
	content := sdk.Body(r)
	content.Context = properties
	return content, nil
}

// fileReader reads one file. It is not safe for concurrent use.
type fileReader struct {
	source *source
	listed listed
	ctx    context.Context
	opened time.Time
	path   string        // the path last opened
	file   io.ReadCloser // nil if the transfer failed and could not be resumed
	n      int64         // bytes read
	digest *digest       // nil if Settle will not need it
	ended  bool
	failed error

	admission admission
	firstRead time.Time // when the digest got its first bytes
	resumedAt int64     // offset of the last resume
	attempts  int       // resume attempts since the last progress
}

// open opens the file at the current offset.
func (r *fileReader) open() error {
	s, l := r.source, r.listed
	if s.Taking.Claim {
		if err := s.claimGroup(r.ctx, l); err != nil {
			return err
		}
	}
	// For a small file, the check after reading is enough.
	worthwhile := s.Near || !s.Far && l.size > resumeFrom
	required := r.n > 0 || s.Far && s.Taking.Claim
	if worthwhile || required {
		if err := s.checkUnchanged(r.ctx, l); err != nil {
			return err
		}
	}
	r.path = s.path(l)
	file, err := openSized(r.admission.request(r.ctx, l.size), s.ifMatch(l.tag), r.path, r.n, l.size)
	if errors.Is(err, fs.ErrNotExist) {
		return s.missing(r.ctx, l, err)
	}
	if err == nil {
		r.file = file
	}
	return err
}

// Read implements [io.Reader].
func (r *fileReader) Read(p []byte) (n int, err error) {
	for r.failed == nil && !r.ended {
		n, err = r.file.Read(p)
		r.n += int64(n)
		if r.digest != nil {
			r.record(p[:n])
		}
		switch {
		case err == io.EOF:
			r.ended = true
		case err != nil:
			r.failed = r.resume(err)
		}
		if limit := r.source.filter.Limit(); limit > 0 && r.n > limit {
			r.failed = sdk.Permanent(fmt.Errorf("the file is larger than max_size (%d bytes) and was left in place", limit))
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

// resume reopens the file where the transfer was interrupted, if enough has been read, and
// otherwise returns the error. The name may refer to a new version by now, and two versions must
// never be spliced.
func (r *fileReader) resume(broke error) error {
	changesUnseen := r.listed.coarse || r.listed.tag == "" && r.source.Taking.StableFor.D() < 2*r.source.TimePrecision
	startsOver := r.n < resumeFrom || changesUnseen
	if isRefusal(broke) || startsOver {
		return broke
	}
	_ = r.file.Close() // already failed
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

// Close returns an error unless a single version of the file was read completely.
func (r *fileReader) Close() error {
	defer r.admission.end()
	var err error
	if r.file != nil {
		err = r.file.Close()
	}
	if r.failed == nil && !r.ended {
		r.measure()
		r.failed = errors.New("read aborted")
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
	if r.digest != nil {
		r.remember()
	}
	return nil
}

func (r *fileReader) explain(err error) error {
	return fmt.Errorf("read %q after %d of %d bytes: %w", Text(r.listed.name), r.n, r.listed.size, err)
}
