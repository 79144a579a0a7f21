package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// writeBuffer is the upload chunk size. It must never change, because all versions resume
// uploads at multiples of it.
const writeBuffer = 1 << 20

// upload describes a file to write under a temporary name.
type upload struct {
	temp    string
	offset  int64 // bytes already on the server
	size    int64
	content io.Reader
	check   func() error // verifies the content after it has been read
	// modified is the modification time to set, or zero for the default.
	modified time.Time
	// unmeasured means that the size is checked together with the rename.
	unmeasured bool
	// unsynced means that the file need not be durable.
	unsynced bool
}

// upload writes the file and verifies its size. Errors other than content errors are marked by
// beforeArrival.
func (k *sink) upload(ctx context.Context, u upload) error {
	err := k.uploadByPut(ctx, u)
	if errors.Is(err, errors.ErrUnsupported) {
		err = k.store(ctx, u)
	}
	if err != nil || u.unmeasured {
		return k.inTemporaryDirectory(err)
	}
	return k.measure(ctx, u.temp, u.size)
}

// uploadEmpty writes a marker or a note, which need not be durable.
func (k *sink) uploadEmpty(ctx context.Context, name string, modified time.Time) error {
	return k.upload(ctx, upload{temp: name, content: strings.NewReader(""), check: func() error { return nil }, modified: modified, unmeasured: true, unsynced: true})
}

// measure verifies the size of an uploaded file. Some servers confirm a truncated upload.
func (k *sink) measure(ctx context.Context, temp string, size int64) error {
	if k.Placement.WriteOnly {
		return nil
	}
	info, err := k.server.Stat(ctx, temp)
	if errors.Is(err, fs.ErrNotExist) {
		return k.explainUnseen(ctx, temp)
	}
	if err == nil && k.SizeIs != sdk.Estimated {
		if has := k.sizeOf(ctx, temp, info, size); has != size {
			err = Refused(fmt.Errorf("the server has %d of %d bytes", has, size))
		}
	}
	return beforeArrival(err)
}

// explainUnseen returns the error for an upload that the server reports as missing. If the file can
// still be deleted, no consumer has taken it. The second request detects servers that confirm the
// deletion of any name.
func (k *sink) explainUnseen(ctx context.Context, temp string) error {
	if k.server.Remove(ctx, temp) != nil || !errors.Is(k.server.Remove(ctx, temp), fs.ErrNotExist) {
		return k.takenAway(ctx, temp)
	}
	return sdk.Disconnected(Refused(fmt.Errorf("the server stored %s but does not report its size, so the upload cannot be verified; "+
		"allow this user to read file attributes (SIZE in FTP), or set write_only: true%s", temp, k.namesRemedy())))
}

// createRemedy returns the remedy for a temporary file that cannot be created.
func (k *sink) createRemedy(err error) string {
	transient := sdk.IsDisconnected(err) || sdk.IsBusy(err)
	if transient || !isRefusal(err) {
		return ""
	}
	return remedy(err) + k.namesRemedy()
}

func (k *sink) namesRemedy() string {
	switch {
	case k.Near, k.Placement.TemporaryNames == NamesShort:
		return ""
	case k.Placement.TemporaryNames == NamesVisible:
		return "; if the server allows only 8.3 names, set temporary_names: short"
	}
	return "; if the server restricts names that start with a dot, set temporary_names: visible"
}

// uploadByPut uploads through a [Putter]. If the server is not one, it returns
// errors.ErrUnsupported without reading any content.
func (k *sink) uploadByPut(ctx context.Context, u upload) error {
	content := &putReader{from: u.content, skip: u.offset}
	err := put(ctx, k.server, u.temp, content, u.offset)
	if errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	// A file of an earlier attempt may be neither resumable nor writable.
	_, moded := k.Placement.FileMode()
	mayBeInTheWay := moded || u.offset > 0
	unopened := err != nil && !content.begun
	if unopened && mayBeInTheWay {
		if k.server.Remove(ctx, u.temp) == nil {
			content.skip = 0
			err = put(ctx, k.server, u.temp, content, 0)
		}
	}
	switch {
	case content.err != nil:
		return fmt.Errorf("read content: %w", content.err)
	case err != nil:
		return beforeArrival(fmt.Errorf("%w%s", err, k.createRemedy(err)))
	}
	if err := u.check(); err != nil {
		return err
	}
	return beforeArrival(k.setAttributes(ctx, u, nil, func() error { return nil }))
}

// putReader skips the first bytes of the content. It discards them only on the first read,
// because until then the server may still refuse to resume.
type putReader struct {
	from  io.Reader
	skip  int64
	begun bool
	err   error // from reading the content
}

// Read implements [io.Reader].
func (h *putReader) Read(p []byte) (n int, err error) {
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
func (h *putReader) WriteTo(w io.Writer) (n int64, err error) {
	from, ok := canZeroCopy(h.from, w)
	if !ok || h.skip > 0 {
		return io.Copy(w, struct{ io.Reader }{h})
	}
	h.begun = true
	n, h.err, err = from.zeroCopyTo(w)
	return n, cmp.Or(h.err, err)
}

// store writes the content.
func (k *sink) store(ctx context.Context, u upload) error {
	file, offset, err := k.create(ctx, u)
	if err != nil {
		return beforeArrival(fmt.Errorf("create: %w%s", err, k.createRemedy(err)))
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
		_ = file.Close() // the earlier error matters more
		return err
	}
	closeFile := file.Close
	if u.unsynced {
		closeFile = func() error { return closeUnsynced(file) }
	}
	return beforeArrival(k.setAttributes(ctx, u, file, closeFile))
}

// create opens a new file, or resumes one with offset bytes. A file that cannot be resumed is
// removed, and offset is 0.
func (k *sink) create(ctx context.Context, u upload) (file io.WriteCloser, offset int64, err error) {
	if u.offset > 0 {
		file, err = openToResume(ctx, k.server, u.temp, u.offset)
		if err == nil || !isRefusal(err) {
			return file, u.offset, err
		}
		if err := removeIfThere(ctx, k.server, u.temp); err != nil {
			return nil, 0, err
		}
	}
	file, err = k.server.Create(ctx, u.temp)
	if errors.Is(err, fs.ErrExist) && k.OneTemporary { // left by an earlier attempt
		if err = removeIfThere(ctx, k.server, u.temp); err == nil {
			file, err = k.server.Create(ctx, u.temp)
		}
	}
	return file, 0, err
}

// copyAll copies the content, whose expected length is size. Write errors are marked by
// beforeArrival; read errors are not.
func copyAll(file io.Writer, content io.Reader, size int64) error {
	if from, ok := canZeroCopy(content, file); ok {
		_, ofContent, ofFile := from.zeroCopyTo(file)
		return cmp.Or(ofContent, beforeArrival(ofFile))
	}
	piece := make([]byte, min(size+1, writeBuffer)) // the extra byte lets the first read see EOF
	for {
		n, readErr := io.ReadFull(content, piece)
		if n > 0 {
			if _, err := file.Write(piece[:n]); err != nil {
				return beforeArrival(err)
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

// setAttributes sets the mode and time of a completely written file, and closes it. Each is set while the
// file is open if the server supports that, so that it is as durable as the content, and otherwise after
// closing. file may be nil.
func (k *sink) setAttributes(ctx context.Context, u upload, file io.Writer, closeFile func() error) error {
	mode, needsMode := k.Placement.FileMode()
	needsTime := !u.modified.IsZero()
	var modeErr, timeErr error
	if f, can := file.(FileModeSetter); can && needsMode {
		if err := f.SetFileMode(mode); !errors.Is(err, errors.ErrUnsupported) {
			needsMode = false
			modeErr = k.explainMode(err)
		}
	}
	if f, can := file.(FileTimeSetter); can && needsTime {
		timeErr = f.SetFileTime(u.modified)
		needsTime = errors.Is(timeErr, errors.ErrUnsupported)
	}
	err := errors.Join(modeErr, closeFile())
	if err == nil && needsMode {
		err = k.explainMode(setMode(ctx, k.server, u.temp, mode))
	}
	if err != nil {
		return err
	}
	if needsTime {
		timeErr = setTime(ctx, k.server, u.temp, u.modified)
	}
	return k.ignoreTimeRefusal(timeErr)
}

func (k *sink) explainMode(err error) error {
	if err == nil {
		return nil
	}
	return portWideError{fmt.Errorf("set mode %s: %w; if the server does not allow changing permissions, remove the mode property", k.Placement.Mode, err)}
}

// ignoreTimeRefusal ignores the server's refusal to set the file's time.
func (k *sink) ignoreTimeRefusal(err error) error {
	if err == nil || !isRefusal(err) {
		return err
	}
	k.noTimes.Do(func() {
		k.env.Log.Warn("the server does not allow setting modification times; keep_time has no effect", "error", err)
	})
	return nil
}
