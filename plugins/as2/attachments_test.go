package main

import (
	"crypto/sha256"
	"net/http"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestMultipartKeepsAHeaderThatNoDigestCovers(t *testing.T) {
	t.Parallel()
	const contentType = `multipart/related; boundary=b; type="application/edi-x12"`
	const body = "--b\r\nContent-Type: application/edi-x12\r\n\r\nISA*1~\r\n--b--\r\n"
	in := &incoming{request: new(http.Request)}
	var err error
	in.message, err = in.scratch.Unpack(smime.FromHTTP(http.Header{"Content-Type": {contentType}}, smime.Text(body)), smime.Keys{}, 1<<20)
	must(0, err)
	if got := string(read(in.message.Content)); got != body {
		t.Errorf("the MIC covers %q", got)
	}
	request := must(new(source).newRequest(in))
	if want := sha256.Sum256([]byte(body)); string(request.Fingerprint) != string(want[:]) {
		t.Error("the fingerprint differs from that of 0.7.0")
	}

	r := start(t, setup{port: tree{"sign": none, "encrypt": none, "mdn": "unsigned"}, partner: tree{"allow_unsigned": true, "allow_unencrypted": true},
		request: setHeader("Content-Type", contentType)})
	sent := make(chan error, 1)
	go func() { sent <- r.send(body) }()
	received := r.receiver.NextRequest("in")
	want := "MIME-Version: 1.0\r\nContent-Type: " + contentType + "\r\n\r\n" + body
	if got := must(r.receiver.Take("in", received.Key)).Parts[0]; string(got.Content) != want || got.ContentType != contentType {
		t.Errorf("got %q of type %s, want %q", got.Content, got.ContentType, want)
	}
	r.receiver.Answer(received, sdk.Answer{Outcome: sdk.Accepted})
	must(0, <-sent)
}
