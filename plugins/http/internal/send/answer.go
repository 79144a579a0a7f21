package send

import (
	"errors"
	"net/http"
	"regexp"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/sdk"
)

var loginRequired = []int{http.StatusUnauthorized, http.StatusProxyAuthRequired, http.StatusNetworkAuthenticationRequired}

// isAnswer reports whether a response is the service's answer to the message, which is final for a
// waiting sender. A 2xx that is cut off is not, and neither is a 409 for a request in progress.
// A refusal of the port's own login or URL is an outage.
func (s *sink) isAnswer(o outcome, resp *response, f *fault) bool {
	switch {
	case o == pause:
		return resp.status/100 != 3 && !slices.Contains(loginRequired, resp.status) && !refusesTLS(resp)
	case o != inDoubt, f != nil:
		return true
	case errors.Is(resp.doubt, inspect.ErrHTML): // probably a proxy's, so the port retries
		return false
	case resp.status/100 == 2:
		return !resp.cut
	}
	return resp.status != http.StatusConflict
}

var tlsErrorPage = regexp.MustCompile(`^<html>\s*<head><title>400 (?:No required SSL certificate|The SSL certificate error|The plain HTTP request was sent to HTTPS)`)

// refusesTLS recognizes nginx, which completes the handshake and then refuses the client with 400.
func refusesTLS(resp *response) bool {
	return resp.status == http.StatusBadRequest && tlsErrorPage.Match(resp.body)
}

// hasHTTPCaller reports whether the response goes to a caller that sees its status and body.
func hasHTTPCaller(m *sdk.Message) bool { return m.SenderWaits() && m.Context["http.method"] != "" }

// accessDenied returns the outcome of a refusal that new credentials could reverse. A waiting sender
// must be able to repeat its request with the same key.
func accessDenied(m *sdk.Message) outcome {
	if m.SenderWaits() {
		return retry
	}
	return permanent
}
