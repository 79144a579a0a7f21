package listener

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

var copyBuffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

func copyAll(to io.Writer, from io.Reader) error {
	buffer := copyBuffers.Get().(*[32 << 10]byte)
	defer copyBuffers.Put(buffer)
	_, err := io.CopyBuffer(to, from, buffer[:])
	return err
}

// errorRecorder remembers a read error, which the parsers above it would report as bad syntax.
type errorRecorder struct {
	io.Reader
	err error
}

// Read implements io.Reader.
func (e *errorRecorder) Read(b []byte) (int, error) {
	n, err := e.Reader.Read(b)
	if err != nil && err != io.EOF {
		e.err = err
	}
	return n, err
}

// receive reads a request's whole body, checks its signature, and decodes it.
func (l *location) receive(w http.ResponseWriter, in *incoming) (refused *problem) {
	if in.ContentLength != 0 {
		if in.codings, refused = l.contentCodings(in.Header); refused != nil {
			return refused
		}
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(l.p.ReadTimeout.D()))
	}
	wire := &errorRecorder{Reader: http.MaxBytesReader(w, in.Body, l.p.MaxBodySize)}
	if in.key != "" || l.keyField() != "" {
		hash := l.newFingerprint(in.Request)
		wire.Reader = io.TeeReader(wire.Reader, hash)
		defer func() { in.wireFingerprint = hash.Sum(nil) }()
	}
	if in.signed != nil {
		wire.Reader = io.TeeReader(wire.Reader, in.signed)
		if len(in.codings) > 0 {
			return l.verifyThenStore(in, wire)
		}
	}
	refused = l.store(in, wire)
	return cmp.Or(l.bodyProblem(wire.err, problemTruncated), refused, l.finishSignatureCheck(in))
}

// verifyThenStore buffers a compressed body, so that nothing is decompressed for an unknown caller.
func (l *location) verifyThenStore(in *incoming, wire io.Reader) *problem {
	compressed := &body{diskSpace: l.diskSpace}
	defer compressed.discard()
	err := copyAll(compressed, wire)
	if refused := cmp.Or(l.bodyProblem(err, problemTruncated), l.finishSignatureCheck(in)); refused != nil {
		return refused
	}
	refused := l.store(in, compressed.reader())
	if refused == problemNoSpace && compressed.reserved+in.body.size > l.p.MaxBuffered { // a repeat would fail too
		return problemTooLarge.saying("The compressed and the decompressed body together exceed the limit of %d bytes.", l.p.MaxBuffered)
	}
	return refused
}

// store decodes a body into in.body and in.form, and reads it to its end.
func (l *location) store(in *incoming, r io.Reader) *problem {
	plain, release, err := decode(r, in.codings, l.p.MaxBodySize)
	defer release()
	if err != nil {
		return l.bodyProblem(err, problemEncoding)
	}
	boundary, isForm := formBoundary(in.Header)
	if !isForm || l.p.Multipart != multipartFiles {
		return l.bodyProblem(copyAll(&in.body, plain), problemEncoding)
	}
	decoded := &errorRecorder{Reader: plain}
	if in.form, err = readForm(decoded, boundary, &in.body); err == nil {
		err = copyAll(io.Discard, decoded)
	}
	return cmp.Or(l.bodyProblem(decoded.err, problemEncoding), l.bodyProblem(err, problemForm))
}

// bodyProblem returns the response for an error, or nil without one. malformed is the default.
func (l *location) bodyProblem(err error, malformed *problem) *problem {
	if err == nil {
		return nil
	}
	var tooLarge *http.MaxBytesError
	var badForm formError
	switch {
	case errors.As(err, &tooLarge):
		return l.tooLarge()
	case errors.As(err, &badForm):
		return problemForm.saying("The form %s.", badForm)
	case errors.Is(err, errNoSpace):
		return problemNoSpace
	case errors.Is(err, sdk.ErrBufferFailed):
		l.env.Log.Warn("cannot buffer a request body", "error", err)
		return problemNoSpace
	case errors.Is(err, os.ErrDeadlineExceeded):
		return problemSlowBody
	}
	return malformed
}
