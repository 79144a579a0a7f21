package listener

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/http/internal/webhook"
	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
	"github.com/fairlead-io/fairlead/sdk"
)

// incoming is a request on its way to the runtime.
type incoming struct {
	*http.Request
	// begun means that the location was accepting requests, and does not stop before this one ends.
	begun  bool
	caller string
	signed *webhook.Check // nil unless callers sign their requests
	key    string
	// authenticated means that the caller has proved its identity.
	authenticated bool
	// codings are the content codings to remove, outermost first.
	codings []string
	// body is the decoded body, or the concatenated files of form.
	body body
	form *form // nil unless the request is unpacked
	// wireFingerprint covers the body as it was sent. It is nil without a key.
	wireFingerprint []byte
}

// serve handles a request for the location's path.
func (l *location) serve(w http.ResponseWriter, r *http.Request) {
	l.p.CORS.addHeaders(w.Header(), r, l.p.ReplyHeaders)
	end, begun := l.Begin()
	defer end()
	in := &incoming{Request: r, begun: begun, body: body{diskSpace: l.diskSpace}}
	defer in.body.discard()
	fixed, refused := l.prepare(w, in)
	switch {
	case refused != nil:
		if in.authenticated && refused != problemNotAccepting {
			l.env.ReportRefused(in.caller+"/"+in.key, refused.code+": "+refused.detail)
		}
		l.write(w, in, func(w http.ResponseWriter) { l.refuse(w, r, refused) })
	case fixed != nil:
		l.write(w, in, fixed.write)
	case in.form != nil:
		answers := l.submitFiles(in)
		defer answers[0].Close() // only a single file can have a large response
		l.write(w, in, func(w http.ResponseWriter) { l.respondToFiles(w, in, answers) })
	default:
		answer := l.submit(in)
		defer answer.Close()
		l.write(w, in, func(w http.ResponseWriter) { l.respond(w, r, answer) })
	}
}

// write sends a response. It frees the request's body first, because the caller may read slowly.
func (l *location) write(w http.ResponseWriter, in *incoming, respond func(http.ResponseWriter)) {
	in.body.discard()
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(httpserver.WriteTimeout))
	if l.p.CompressReplies {
		compressReply(w, in.Request, respond)
	} else {
		respond(w)
	}
}

func (l *location) refuse(w http.ResponseWriter, r *http.Request, p *problem) {
	switch p.status {
	case http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", l.challenge())
	case http.StatusMethodNotAllowed:
		w.Header().Set("Allow", l.allowedMethods())
	case http.StatusUnsupportedMediaType:
		w.Header().Set("Accept-Encoding", supportedCodings)
	}
	l.refusals.note(l.env.Log, p, r.RemoteAddr)
	p.write(w, r, "")
}

// prepare authenticates and receives a request. It returns neither a reply nor a problem if the
// request is for the runtime. The checks that need no body come first, so that a client that sent
// Expect: 100-continue does not upload in vain. The body is complete before the request takes one of
// the max_in_flight slots.
func (l *location) prepare(w http.ResponseWriter, in *incoming) (*Reply, *problem) {
	r := in.Request
	fixed, refused := l.fixedReply(r)
	switch {
	case refused != nil:
		return nil, refused
	case fixed == nil && r.Method == http.MethodOptions:
		return l.optionsReply(r), nil
	case fixed == nil && !slices.Contains(l.p.Methods, r.Method):
		return nil, problemMethod
	case l.p.VerifiesClients() && !l.HasTrustedCertificate(r):
		return nil, problemCertificate
	case fixed != nil && fixed.Public:
		return fixed, l.admit(in)
	}
	in.caller, in.signed, refused = l.authenticate(r)
	anonymous := l.p.Auth == authNone && !l.p.VerifiesClients()
	in.authenticated = refused == nil && in.signed == nil && !anonymous
	if refused == nil && fixed == nil {
		in.key, refused = l.keyFromHeader(in)
	}
	if refused = cmp.Or(refused, l.admit(in)); refused != nil {
		return nil, refused
	}
	if refused = l.receive(w, in); refused != nil {
		return nil, refused
	}
	in.authenticated = !anonymous // a signature covers the body
	if fixed = cmp.Or(fixed, l.challengeReply(in)); fixed == nil && l.keyField() != "" {
		in.key, refused = l.keyFromBody(in)
	}
	return fixed, refused
}

// submit passes a request to the runtime as one message.
func (l *location) submit(in *incoming) sdk.Answer {
	request := l.newRequest(in)
	request.Size, request.Open = in.body.size, opener("", in.Header.Get("Content-Type"), in.body.reader())
	l.setOrder(&request, in)
	// The delivery continues if the caller disconnects, so it keeps its slot and its body.
	ctx := context.WithoutCancel(in.Context())
	answer := l.Submit(ctx, request)
	if answer.Outcome == sdk.Conflict && !slices.Equal(request.Fingerprint, in.wireFingerprint) {
		request.Fingerprint = in.wireFingerprint // an earlier version may have recorded the key
		return l.Submit(ctx, request)
	}
	return answer
}

// newRequest returns a request without content.
func (l *location) newRequest(in *incoming) sdk.Request {
	request := sdk.Request{Timeout: l.p.Timeout.D(), Sender: in.Context(), Context: l.properties(in.Request, in.caller)}
	request.LargeResponse = in.form == nil || len(in.form.files) == 1
	if len(in.codings) > 0 || in.form != nil {
		for _, name := range representationHeaders {
			delete(request.Context, "http.header."+name)
		}
	}
	if len(in.codings) > 0 && in.form == nil {
		request.Context["http.decoded"] = strings.Join(in.Header.Values("Content-Encoding"), ", ")
	}
	if in.key != "" {
		request.Key, request.Fingerprint, request.Remember = in.caller+"/"+in.key, l.fingerprint(in), defaultRemember
		if d := l.p.Idempotency.Remember; d != nil {
			request.Remember = max(d.D(), time.Millisecond) // 0 would select the default
		}
	}
	return request
}

// admit refuses a request whose body would be received in vain.
func (l *location) admit(in *incoming) *problem {
	switch {
	case in.ContentLength > l.p.MaxBodySize:
		return l.tooLarge()
	case !in.begun:
		return problemNotAccepting
	}
	return nil
}

func (l *location) tooLarge() *problem {
	return problemTooLarge.saying("The request body exceeds the limit of %d bytes.", l.p.MaxBodySize)
}
