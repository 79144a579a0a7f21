// Package maillogin greets mail servers and logs in to them, for the mail adapters and for alerts.
package maillogin

import (
	"errors"
	"fmt"

	"github.com/emersion/go-sasl"
)

// Mechanism chooses a SASL mechanism for a password or a token. It returns "" if the server offers none.
func Mechanism(usesToken bool, offers func(mechanism string) bool) string {
	wanted := []string{"PLAIN", "LOGIN"}
	if usesToken {
		wanted = []string{"OAUTHBEARER", "XOAUTH2"}
	}
	for _, mechanism := range wanted {
		if offers(mechanism) {
			return mechanism
		}
	}
	if usesToken {
		return "XOAUTH2" // some servers support it without advertising it
	}
	return ""
}

// SASL returns the client for a mechanism. secret is the password or the token.
func SASL(mechanism, user, secret string) (sasl.Client, error) {
	switch mechanism {
	case "PLAIN":
		return sasl.NewPlainClient("", user, secret), nil
	case "LOGIN":
		return &fixedSASL{mechanism: mechanism, answers: []string{user, secret}}, nil
	case "XOAUTH2":
		return &fixedSASL{mechanism: mechanism, first: xoauth2(user, secret)}, nil
	case "OAUTHBEARER":
		return &fixedSASL{mechanism: mechanism, first: oauthBearer(user, secret), last: "\x01"}, nil
	}
	return nil, fmt.Errorf("unknown mechanism %s", mechanism)
}

// Responses returns the forms in which a secret is sent, and which a server may echo in an error.
func Responses(user, secret string) []string {
	return []string{secret, "\x00" + user + "\x00" + secret, xoauth2(user, secret), oauthBearer(user, secret)}
}

// xoauth2 and oauthBearer build the initial client response for their mechanisms.
func xoauth2(user, token string) string { return "user=" + user + bearer(token) }

func oauthBearer(user, token string) string { return "n,a=" + user + "," + bearer(token) }

func bearer(token string) string { return "\x01auth=Bearer " + token + "\x01\x01" }

// fixedSASL is a SASL client whose responses do not depend on the challenges, whose wording
// varies between servers.
type fixedSASL struct {
	mechanism string
	first     string   // initial response, if not empty
	answers   []string // responses to the following challenges
	// last is the response to an error challenge, after which the server rejects the login.
	last     string
	sentLast bool
}

// Start implements [sasl.Client].
func (s *fixedSASL) Start() (mechanism string, first []byte, err error) {
	if s.first != "" {
		first = []byte(s.first)
	}
	return s.mechanism, first, nil
}

// Next implements [sasl.Client].
func (s *fixedSASL) Next([]byte) ([]byte, error) {
	switch {
	case len(s.answers) > 0:
		answer := s.answers[0]
		s.answers = s.answers[1:]
		return []byte(answer), nil
	case s.first != "" && !s.sentLast:
		s.sentLast = true
		return []byte(s.last), nil
	}
	return nil, errors.New("unexpected SASL challenge from the server")
}
