package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
)

const tryLater = "The message cannot be confirmed now. Send it again later, with the same Message-ID."

// outgoingMDN is an MDN on its way to a partner. Checkpoints store it by its field names.
type outgoingMDN struct {
	Partner, OriginalID string
	Header              http.Header
	Body                []byte
	// The other fields are for recordSent.
	MessageID, Summary string
	Archived           unconfirmedProof
}

// recordSent adds an MDN to the proof of its message.
func (s *source) recordSent(m *outgoingMDN) {
	m.Archived.confirm(s.alerts)
	s.Env.ReportAcknowledged(m.MessageID, m.Summary)
}

// answer sends an MDN in the way that the request has asked for.
func (s *source) answer(w http.ResponseWriter, in *incoming, receipt packedMDN) {
	if !in.wantsMDN {
		receipt.archived.confirm(s.alerts)
		write(w, http.StatusOK, smime.Text(""))
		return
	}
	body, _ := io.ReadAll(smime.Open(receipt.body)) // it is in memory
	m := &outgoingMDN{
		Partner: in.from, OriginalID: in.id, Header: receipt.header, Body: body,
		MessageID: in.messageID, Summary: receipt.summary, Archived: receipt.archived,
	}
	switch {
	case in.mdnURL == "":
		maps.Copy(w.Header(), receipt.header)
		connected := in.request.Context().Err() == nil // a write to a closed connection can succeed
		if write(w, http.StatusOK, receipt.body) && connected {
			s.recordSent(m)
		}
	case in.partner.poster.enqueue(m, in.end):
		in.end = nil
		write(w, http.StatusOK, smime.Text(""))
	default:
		askToResend(w, in)
	}
}

func askToResend(w http.ResponseWriter, in *incoming) {
	status := http.StatusServiceUnavailable
	if in.mayBeDelivered { // senders take 503 to mean that nothing has happened
		status = http.StatusGatewayTimeout
	}
	writeStatus(w, status, tryLater)
}

// fail reports an error to the operator, and answers the request.
func (s *source) fail(w http.ResponseWriter, in *incoming, err error) {
	if !errors.Is(err, errNotNow) {
		s.reportRefusal(in, err)
	}
	refused, final := errors.AsType[*refusal](err)
	if !final {
		askToResend(w, in)
		return
	}
	// A stranger must not be able to make us post to a partner.
	unverifiedAsync := in.mdnURL != "" && in.message == nil
	if refused.status != 0 || !in.wantsMDN || unverifiedAsync {
		writeStatus(w, cmp.Or(refused.status, http.StatusBadRequest), refused.forSender)
		return
	}
	negative := mdn{in.id, processed + "/error: " + refused.code, in.mic, refused.forSender}
	receipt, err := negative.pack(in.envelope, in.signer)
	if err != nil {
		writeStatus(w, http.StatusBadRequest, refused.forSender)
		return
	}
	s.answer(w, in, receipt)
}

func (s *source) reportRefusal(in *incoming, err error) {
	host, _, _ := net.SplitHostPort(in.request.RemoteAddr)
	text := fmt.Sprintf("message %.100q from %.128q at %s was refused: %v", in.id, in.from, host, err)
	if _, known := s.partners[in.from]; !known { // strangers share one alert
		s.alerts.raise(alertKey{Kind: refusedMessage}, time.Hour, text)
		return
	}
	s.alerts.refused(in.from, bareID(in.id), text)
	if !in.submitted {
		s.Env.ReportRefused(in.key(), fmt.Sprintf("%v (sent from %s)", err, host))
	}
}

// writeStatus closes the connection, because the body may be unread and a new connection may reach
// the new owner.
func writeStatus(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Connection", "close")
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	write(w, status, smime.Text(text+"\n"))
}

// write never uses chunks, which some partners cannot read. A failure needs no handling, because a
// partner that misses the answer sends its message again.
func write(w http.ResponseWriter, status int, body *io.SectionReader) (written bool) {
	controller := http.NewResponseController(w)
	_ = controller.SetWriteDeadline(time.Now().Add(httpserver.WriteTimeout))
	w.Header().Set("Content-Length", strconv.FormatInt(body.Size(), 10))
	w.WriteHeader(status)
	text, _ := io.ReadAll(smime.Open(body)) // it is in memory
	_, err := w.Write(text)
	return err == nil && controller.Flush() == nil
}
