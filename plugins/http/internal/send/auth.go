package send

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/go-ntlmssp"

	"github.com/fairlead-io/fairlead/sdk"
)

// authorization returns the Authorization header for every method except NTLM.
func (s *sink) authorization(ctx context.Context) (string, error) {
	switch {
	case s.props.Auth == authBasic:
		return "Basic " + s.props.basicCredentials(), nil
	case s.props.Token != "":
		return "Bearer " + s.props.Token.Reveal(), nil
	case s.props.UsesToken():
		token, err := s.props.AccessToken(ctx)
		if err == nil && safeValue(token) == "" {
			err = errors.New("access token: the value contains a control character")
		}
		return "Bearer " + token, sdk.ConnectFailed(err)
	}
	return "", nil
}

func (p properties) basicCredentials() string {
	return base64.StdEncoding.EncodeToString([]byte(p.User + ":" + p.Password.Reveal()))
}

// answerChallenge starts an NTLM handshake on c and returns the Authorization header that
// completes it, or "" if the server sent no challenge. It uses HEAD, because a server that needs
// no login would process a POST.
func (s *sink) answerChallenge(ctx context.Context, c *conn, r *request) (string, error) {
	negotiate, err := ntlmssp.NewNegotiateMessage("", "")
	if err != nil {
		return "", err
	}
	head := &request{method: http.MethodHead, url: r.url, header: http.Header{"User-Agent": r.header["User-Agent"]}}
	scheme := *s.ntlmScheme.Load()
	resp, err := c.roundTrip(ctx, head, scheme+" "+base64.StdEncoding.EncodeToString(negotiate), s.props.Timeout.D())
	if err != nil {
		if sdk.IsDisconnected(err) {
			return "", err
		}
		return "", errors.Unwrap(err) // without the remark that the message may have arrived
	}
	if resp.status != http.StatusUnauthorized {
		return "", nil
	}
	offers := authOffers(resp.header)
	if offers[strings.ToLower(scheme)] == "" {
		for _, other := range []string{"NTLM", "Negotiate"} { // Negotiate also accepts NTLM messages
			if _, ok := offers[strings.ToLower(other)]; ok && other != scheme {
				s.ntlmScheme.Store(&other)
				return "", errOtherScheme
			}
		}
		return "", errors.New("the server did not send a challenge; check that it has Windows authentication enabled")
	}
	challenge, err := base64.StdEncoding.DecodeString(offers[strings.ToLower(scheme)])
	if err != nil {
		return "", errors.New("the server's challenge is not valid base64")
	}
	answer, err := ntlmssp.NewAuthenticateMessage(challenge, s.props.User, s.props.Password.Reveal(), nil)
	if err != nil {
		return "", fmt.Errorf("answer the server's challenge: %w", err)
	}
	return scheme + " " + base64.StdEncoding.EncodeToString(answer), nil
}

// errOtherScheme means that the handshake must start again under the name that the server offers.
var errOtherScheme = errors.New("the server did not send a challenge; check that it allows NTLM and not only Kerberos")

// authOffers returns the server's authentication schemes, in lowercase, with their parameters.
func authOffers(h http.Header) map[string]string {
	offers := map[string]string{}
	for offer := range strings.SplitSeq(strings.Join(h.Values("Www-Authenticate"), ","), ",") {
		scheme, data, _ := strings.Cut(strings.TrimSpace(offer), " ")
		if scheme = strings.ToLower(scheme); offers[scheme] == "" {
			offers[scheme] = data
		}
	}
	return offers
}
