package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// writeBuffer is how much of the content is read and written at once. Uploads are resumed at
// multiples of it, also by other versions: it is not to be changed.
const writeBuffer = 1 << 20

// upload is a file that is written under a temporary name.
type upload struct {
	temp    string
	offset  int64 // how much of the file is there already
	size    int64
	content io.Reader
	check   func() error // judges the content when all was read
	// modified is the time that the file gets, zero if it is to have the usual one.
	modified time.Time
	// unmeasured means that the size is checked together with the rename.
	unmeasured bool
	// unsynced means that the file need not be durable.
	unsynced bool
}

// upload writes the file and compares sizes. Errors that are not the content's are marked by
// before.
func (k *sink) upload(ctx context.Context, u upload) error {
	err := k.hand(ctx, u)
	if errors.Is(err, errors.ErrUnsupported) {
		err = k.store(ctx, u)
	}
	if err != nil || u.unmeasured {
		return err
	}
	return k.measure(ctx, u.temp, u.size)
}

// measure compares the size of a file that was written: some servers confirm an upload that broke
// off.
func (k *sink) measure(ctx context.Context, temp string, size int64) error {
	if k.Placement.WriteOnly {
		return nil
	}
	info, err := k.server.Stat(ctx, temp)
	if errors.Is(err, fs.ErrNotExist) {
		return k.takenAway(ctx, temp)
	}
	if err == nil && k.SizeIs != sdk.Estimated {
		if has := k.sizeOf(ctx, temp, info, size); has != size {
			err = Refused(fmt.Errorf("the server has %d of %d bytes", has, size))
		}
	}
	return before(err)
}

// hand passes the content to a client that reads by itself. If the protocol has no such client, the
// error is errors.ErrUnsupported, and nothing was read.
func (k *sink) hand(ctx context.Context, u upload) error {
	content := &handed{from: u.content, skip: u.offset}
	err := put(ctx, k.server, u.temp, content, u.offset)
	if errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	// A file of an earlier attempt may be neither resumable nor writable.
	if _, moded := k.Placement.FileMode(); err != nil && !content.begun && (moded || u.offset > 0) {
		if k.server.Remove(ctx, u.temp) == nil {
			content.skip = 0
			err = put(ctx, k.server, u.temp, content, 0)
		}
	}
	switch {
	case content.err != nil:
		return fmt.Errorf("read content: %w", content.err)
	case err != nil:
		return before(fmt.Errorf("%w%s", err, remedy(err)))
	}
	if err := u.check(); err != nil {
		return err
	}
	return before(attributed(k.attributes(ctx, u, nil)))
}

// handed is a content without its first bytes. They are read and discarded only when the rest is
// first requested: until then the server may still refuse the file.
type handed struct {
	from  io.Reader
	skip  int64
	begun bool
	err   error // of the content
}

// Read implements [io.Reader].
func (h *handed) Read(p []byte) (n int, err error) {
	h.begun = true
	if h.skip > 0 {
		if _, err = io.CopyN(io.Discard, h.from, h.skip); err != nil {
			h.err = err
			return 0, err
		}
		h.skip = 0
	}
	n, err = h.from.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // an io.EOF inside another error is not the end
		h.err = err
	}
	return n, err
}

// WriteTo implements [io.WriterTo].
func (h *handed) WriteTo(w io.Writer) (n int64, err error) {
	from, ok := passing(h.from, w)
	if !ok || h.skip > 0 {
		return io.Copy(w, struct{ io.Reader }{h})
	}
	h.begun = true
	n, h.err, err = from.passTo(w)
	return n, cmp.Or(h.err, err)
}

// store writes the content.
func (k *sink) store(ctx context.Context, u upload) error {
	file, offset, err := k.create(ctx, u)
	if err != nil {
		return before(fmt.Errorf("create: %w%s", err, remedy(err)))
	}
	if _, err = io.CopyN(io.Discard, u.content, offset); err != nil {
		err = fmt.Errorf("read content: %w", err)
	}
	if err == nil {
		err = copyAll(file, u.content, u.size)
	}
	if err == nil {
		err = u.check()
	}
	if err != nil {
		_ = file.Close() // it is given up
		return err
	}
	return before(k.close(ctx, u, file))
}

// create opens a new file, or resumes one with offset bytes. A file that cannot be resumed is
// removed, and offset is 0.
func (k *sink) create(ctx context.Context, u upload) (file io.WriteCloser, offset int64, err error) {
	if u.offset > 0 {
		file, err = openToResume(ctx, k.server, u.temp, u.offset)
		if err == nil || !isAnswer(err) {
			return file, u.offset, err
		}
		if err := removeIfThere(ctx, k.server, u.temp); err != nil {
			return nil, 0, err
		}
	}
	file, err = k.server.Create(ctx, u.temp)
	if errors.Is(err, fs.ErrExist) && k.OneTemporary { // by an earlier attempt
		if err = removeIfThere(ctx, k.server, u.temp); err == nil {
			file, err = k.server.Create(ctx, u.temp)
		}
	}
	return file, 0, err
}

// copyAll copies the content, so many bytes if it is whole. Errors of the file are marked by
// before, the content's are not.
func copyAll(file io.Writer, content io.Reader, size int64) error {
	if from, ok := passing(content, file); ok {
		_, ofContent, ofFile := from.passTo(file)
		return cmp.Or(ofContent, before(ofFile))
	}
	piece := make([]byte, min(size+1, writeBuffer)) // one more, to see the end at once
	for {
		n, readErr := io.ReadFull(content, piece)
		if n > 0 {
			if _, err := file.Write(piece[:n]); err != nil {
				return before(err)
			}
		}
		switch {
		case readErr == io.EOF, readErr == io.ErrUnexpectedEOF:
			return nil
		case readErr != nil:
			return fmt.Errorf("read content: %w", readErr)
		}
	}
}

// attribute is a property of a file besides its content, such as its time. It is set while the file
// is open if the server supports that, so that it is as durable as the content, and otherwise after
// closing.
type attribute struct {
	open, closed func() error
	judge        func(error) error
}

func (k *sink) attributes(ctx context.Context, u upload, file io.Writer) (all []attribute) {
	if mode, ok := k.Placement.FileMode(); ok {
		all = append(all, attribute{
			open: func() error {
				if f, can := file.(FileModeSetter); can {
					return f.SetFileMode(mode)
				}
				return errors.ErrUnsupported
			},
			closed: func() error { return setMode(ctx, k.server, u.temp, mode) },
			judge:  k.explainMode,
		})
	}
	if !u.modified.IsZero() {
		all = append(all, attribute{
			open: func() error {
				if f, can := file.(FileTimeSetter); can {
					return f.SetFileTime(u.modified)
				}
				return errors.ErrUnsupported
			},
			closed: func() error { return setTime(ctx, k.server, u.temp, u.modified) },
			judge:  k.withoutTime,
		})
	}
	return all
}

// close ends a file that was written whole.
func (k *sink) close(ctx context.Context, u upload, file io.WriteCloser) error {
	var later []attribute
	for _, a := range k.attributes(ctx, u, file) {
		err := a.open()
		if errors.Is(err, errors.ErrUnsupported) {
			later = append(later, a)
		} else if err = a.judge(err); err != nil {
			return errors.Join(err, file.Close())
		}
	}
	closeFile := file.Close
	if u.unsynced {
		closeFile = func() error { return closeUnsynced(file) }
	}
	if err := closeFile(); err != nil {
		return err
	}
	return attributed(later)
}

// attributed gives a closed file the rest of what it is to have.
func attributed(all []attribute) error {
	for _, a := range all {
		if err := a.judge(a.closed()); err != nil {
			return err
		}
	}
	return nil
}

func (k *sink) explainMode(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("set mode %s: %w; if the server does not let users do that, take mode away", k.Placement.Mode, err)
}

// withoutTime ignores the error if the server has refused to set the file's time.
func (k *sink) withoutTime(err error) error {
	if err == nil || !isAnswer(err) {
		return err
	}
	k.noTimes.Do(func() {
		k.env.Log.Warn("the server does not let files have the time of their source; they are sent without", "error", err)
	})
	return nil
}
