//go:build linux

package combinations

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"time"
)

// wireProtocol has both sides of one exchange. It shares no code with the adapters.
type wireProtocol struct {
	ask   func(conn net.Conn, q *request) answer
	serve func(r *bufio.Reader, w io.Writer, store func(key string, data []byte) int) error
}

var protocols = map[string]wireProtocol{"http": {askHTTP, serveHTTP}, "mllp": {askMLLP, serveMLLP}}

const requestPath = "/messages"

func askHTTP(conn net.Conn, q *request) answer {
	// The read fails too, unless the listener has answered early.
	_, _ = fmt.Fprintf(conn, "POST %s?name=%s HTTP/1.1\r\nHost: fairlead\r\nIdempotency-Key: %[2]s-%d\r\nContent-Length: %d\r\n\r\n%s",
		requestPath, q.name, q.number, len(q.body), q.body)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return answer{}
	}
	defer response.Body.Close()
	a := answerOf(response, q)
	a.message = response.Header.Get("Fairlead-Message-Id")
	return a
}

func answerOf(response *http.Response, q *request) answer {
	body, err := io.ReadAll(response.Body)
	relayed := string(body) == strconv.Itoa(q.number)
	switch status := response.StatusCode; {
	case err != nil, status == http.StatusConflict, status == http.StatusServiceUnavailable, status == http.StatusGatewayTimeout:
		return answer{}
	case status == http.StatusAccepted, status == http.StatusOK && relayed:
		return answer{accepted: true, relayed: relayed}
	case status == http.StatusUnprocessableEntity && !bytes.Contains(body, []byte("key_reused")),
		status == http.StatusInternalServerError && (relayed || bytes.Contains(body, []byte(`rejected"`))):
		partial := relayed || bytes.Contains(body, []byte("partly_rejected"))
		return answer{rejection: fmt.Sprintf("%s %s", response.Status, body), status: status, partial: partial, relayed: relayed}
	}
	return answer{err: fmt.Errorf("%s %s", response.Status, body)}
}

// serveHTTP responds with the number of the input, or with another answer for each lookup.
func serveHTTP(r *bufio.Reader, w io.Writer, store func(string, []byte) int) error {
	q, err := http.ReadRequest(r)
	if err != nil {
		return err
	}
	data, err := io.ReadAll(q.Body)
	if err != nil {
		return err
	}
	if q.Method == http.MethodGet {
		_, err = fmt.Fprintf(w, "HTTP/1.1 200 OK\r\nContent-Length: 21\r\n\r\n\"%019d\"", time.Now().UnixNano())
		return err
	}
	status, body := store(q.Header.Get("Idempotency-Key"), data), strconv.Itoa(numberOf(lineOf(data)))
	_, err = fmt.Fprintf(w, "HTTP/1.1 %d %s\r\nContent-Length: %d\r\n\r\n%s", status, http.StatusText(status), len(body), body)
	return err
}

// hl7Format makes an input's line the text of an HL7 message. MSH-3 has the input's name, and MSH-10
// its number.
const hl7Format = "MSH|^~\\&|%s||||||ADT^A01|%06d|P|2.5\rNTE|"

// receiverMSH starts the ACKs of a receiver.
const receiverMSH = "MSH|^~\\&|||||||ACK|1|P|2.5\r"

var (
	hl7Header = regexp.MustCompile(`^MSH\|\^~\\&\|[\w.]+\|{6}ADT\^A01\|(\d{6})\|P\|2\.5\rNTE\|`)
	hl7ACK    = regexp.MustCompile(`\rMSA\|(A[AER])\|(\d{6})`)
)

func withoutHL7(data []byte) []byte { return data[len(hl7Header.Find(data)):] }

func writeFrame(w io.Writer, message []byte) error {
	_, err := fmt.Fprintf(w, "\x0b%s\x1c\r", message)
	return err
}

func readFrame(r *bufio.Reader) ([]byte, error) {
	frame, err := r.ReadBytes(0x1c)
	if err == nil {
		_, err = r.Discard(len("\r"))
	}
	return bytes.Trim(frame, "\x0b\x1c"), err
}

func askMLLP(conn net.Conn, q *request) answer {
	_ = writeFrame(conn, q.body) // the read fails too
	ack, err := readFrame(bufio.NewReader(conn))
	if err != nil {
		return answer{}
	}
	relayed := bytes.HasPrefix(ack, []byte(receiverMSH))
	switch msa := hl7ACK.FindStringSubmatch(string(ack)); {
	case msa == nil || msa[2] != fmt.Sprintf("%06d", q.number):
		return answer{err: fmt.Errorf("%q", ack)}
	case msa[1] == "AE":
		return answer{rejection: strconv.Quote(string(ack)), partial: true, relayed: relayed}
	default:
		return answer{accepted: msa[1] == "AA", relayed: relayed}
	}
}

func serveMLLP(r *bufio.Reader, w io.Writer, store func(string, []byte) int) error {
	data, err := readFrame(r)
	if err != nil {
		return err
	}
	code, id := "AA", []byte{}
	if header := hl7Header.FindSubmatch(data); header != nil { // otherwise the oracle reports the data
		id = header[1]
	}
	if status := store("", data); status == http.StatusServiceUnavailable {
		code = "AR"
	} else if status != http.StatusOK {
		code = "AE"
	}
	return writeFrame(w, fmt.Appendf(nil, receiverMSH+"MSA|%s|%s\r", code, id))
}
