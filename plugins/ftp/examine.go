package main

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// ExamineServer implements [files.SelfExaminer].
func (s *server) ExamineServer(ctx context.Context, x *sdk.Examination) error {
	return s.one(ctx, func(l *link) error { l.c.describe(x); return nil })
}

// ExamineRights implements [files.SelfExaminer].
func (s *server) ExamineRights(ctx context.Context, x *sdk.Examination, path string, rights []files.Right) error {
	return s.one(ctx, func(l *link) error {
		return classify(l.c.run(ctx, func() error { return l.c.examineRights(x, l.c.absolute(path), rights) }))
	})
}

// describe records details of the server and the session.
func (s *session) describe(x *sdk.Examination) {
	about := fmt.Sprintf("%s as %s", s.end.addr, s.end.props.User)
	if proxy := s.end.props.Proxy.Proxy; proxy != "" {
		about += " via " + proxy
	}
	if conn := s.controlTLS(); conn != nil {
		state := conn.ConnectionState()
		certificate := state.PeerCertificates[0]
		about += fmt.Sprintf("; %s, certificate for %s, valid until %s, SHA256:%x", tls.VersionName(state.Version),
			certificate.Subject, certificate.NotAfter.UTC().Format("2006-01-02"), sha256.Sum256(certificate.Raw))
	} else {
		x.Warn("without TLS (tls: none), the password and the files are sent in plain text")
	}
	if s.login != "" {
		about += "; relative directories start at " + s.login
	}
	x.Step("connect and log in", about)
}

// controlTLS returns the TLS layer of the control connection, or nil without TLS.
func (s *session) controlTLS() *tls.Conn {
	conn := s.control.Conn
	if traced, ok := conn.(*tracedConn); ok {
		conn = traced.Conn
	}
	secured, _ := conn.(*tls.Conn)
	return secured
}

// rightLetters maps permissions to the letters of the perm fact (RFC 3659, section 7.5.5).
var rightLetters = map[files.Right]string{files.MayDelete: "d", files.MayRename: "f", files.MayCreate: "c"}

var permFact = regexp.MustCompile(`(?i)(?:^|[; ])perm=([a-z]*);`)

// examineRights asks the server for the user's permissions. Most servers do not report them, and
// they cannot be tested without side effects.
func (s *session) examineRights(x *sdk.Examination, target string, needed []files.Right) error {
	const unknown = "not reported by the server; any problem will surface with the first transfer"
	_, text, err := s.command("MLST %s", target)
	if err != nil && !isRefusal(err) {
		return err
	}
	told := permFact.FindStringSubmatch(text)
	if err != nil || told == nil {
		x.Step("rights", unknown)
		return nil
	}
	perm := strings.ToLower(told[1])
	x.Step("rights", fmt.Sprintf("%q on %s (MLST)", perm, target))
	for _, right := range needed {
		if letter := rightLetters[right]; !strings.Contains(perm, letter) {
			x.Warn("the server reports that this user cannot %s %s (perm=%s lacks %q)", right, target, perm, letter)
		}
	}
	return nil
}
