package queuegateway

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"
)

const (
	// bufferSize is the size of each read and write buffer, and so the maximum length of a line.
	bufferSize = 32 << 10
	// maxHeader is JetStream's limit for all headers of a message.
	maxHeader = 64<<10 - 1
	// writeTimeout limits each write to either side.
	writeTimeout = 30 * time.Second
)

var errProtocol = errors.New("malformed NATS operation")

// operation is a control line of the NATS client protocol.
type operation struct {
	verb string
	// args excludes the sizes. For CONNECT, INFO and -ERR it is the rest of the line.
	args []string
	// header and size are the lengths of the headers and of the whole payload that follows the line.
	header, size int
}

// shapes gives the minimum and maximum number of arguments of each verb, and how many sizes
// follow them.
var shapes = map[string]struct{ least, most, sizes int }{
	"PUB": {1, 2, 1}, "HPUB": {1, 2, 2}, "MSG": {2, 3, 1}, "HMSG": {2, 3, 2},
	"SUB": {2, 3, 0}, "UNSUB": {1, 2, 0}, "PING": {}, "PONG": {}, "+OK": {},
}

func readOperation(r *bufio.Reader) (operation, error) {
	line, err := r.ReadSlice('\n')
	if err != nil {
		return operation{}, err
	}
	return parseOperation(string(line))
}

func parseOperation(line string) (operation, error) {
	fields := strings.Fields(line)
	if len(fields) == 0 {
		return operation{}, errProtocol
	}
	op := operation{verb: strings.ToUpper(fields[0])}
	if op.verb == "CONNECT" || op.verb == "INFO" || op.verb == "-ERR" {
		_, rest, _ := strings.Cut(line, fields[0])
		op.args = []string{strings.TrimSpace(rest)}
		return op, nil
	}
	shape, known := shapes[op.verb]
	n := len(fields) - 1 - shape.sizes
	if !known || n < shape.least || n > shape.most {
		return operation{}, errProtocol
	}
	op.args = fields[1 : 1+n]
	for _, field := range fields[1+n:] {
		size, err := strconv.ParseUint(field, 10, 30)
		if err != nil || int(size) < op.size {
			return operation{}, errProtocol
		}
		op.header, op.size = op.size, int(size)
	}
	return op, nil
}

// String returns the line in canonical form. Only this form is relayed, so that the queue server
// cannot read a line differently than the gateway did.
func (op operation) String() string {
	fields := append([]string{op.verb}, op.args...)
	sizes := []string{strconv.Itoa(op.header), strconv.Itoa(op.size)}
	return strings.Join(append(fields, sizes[2-shapes[op.verb].sizes:]...), " ") + "\r\n"
}

// relay writes the operation to w, followed by header and the rest of its payload from r.
func (op operation) relay(w io.Writer, header []byte, r *bufio.Reader) error {
	if _, err := w.Write(append([]byte(op.String()), header...)); err != nil || shapes[op.verb].sizes == 0 {
		return err
	}
	for left := op.size - len(header); left > 0; {
		chunk, err := r.Peek(min(left, bufferSize))
		if err != nil {
			return err
		}
		if _, err := w.Write(chunk); err != nil {
			return err
		}
		left -= len(chunk)
		_, _ = r.Discard(len(chunk)) // cannot fail, since the bytes are buffered
	}
	if end, err := r.ReadSlice('\n'); err != nil || string(end) != "\r\n" {
		return fmt.Errorf("%w: payload does not match its size", errProtocol)
	}
	_, err := io.WriteString(w, "\r\n")
	return err
}

// timedWriter gives each write a deadline.
type timedWriter struct{ conn net.Conn }

func (w timedWriter) Write(p []byte) (int, error) {
	_ = w.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
	return w.conn.Write(p)
}
