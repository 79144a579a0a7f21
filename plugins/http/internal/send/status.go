package send

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// outcome is the meaning of a response. The values are the keys of on_status.
type outcome string

const (
	delivered outcome = "delivered"
	retry     outcome = "retry"
	pause     outcome = "pause"
	permanent outcome = "permanent"
	inDoubt   outcome = "in_doubt"
)

var outcomes = []outcome{delivered, retry, pause, permanent, inDoubt}

// statusRules overrides the meaning of status codes.
type statusRules struct {
	Delivered []int `json:"delivered,omitempty" jsonschema_description:"The server has the message."`
	Retry     []int `json:"retry,omitempty" jsonschema_description:"The server did not process the message. It is sent again without a limit, regardless of the port's retry.attempts. Other messages continue."`
	Pause     []int `json:"pause,omitempty" jsonschema_description:"The server did not process the message and cannot process others. The port backs off, or waits for Retry-After."`
	Permanent []int `json:"permanent,omitempty" jsonschema_description:"The server refused the message. The item is suspended."`
	InDoubt   []int `json:"in_doubt,omitempty" jsonschema_description:"The server may have processed the message."`
}

func (r statusRules) codes(o outcome) []int {
	return map[outcome][]int{delivered: r.Delivered, retry: r.Retry, pause: r.Pause, permanent: r.Permanent, inDoubt: r.InDoubt}[o]
}

// lookup returns the configured outcome of a status, or "".
func (r statusRules) lookup(status int) outcome {
	for _, o := range outcomes {
		if slices.Contains(r.codes(o), status) {
			return o
		}
	}
	return ""
}

func (r statusRules) problems() (errs []error) {
	for _, o := range outcomes {
		for _, status := range r.codes(o) {
			if status < 200 || status > 599 {
				errs = append(errs, sdk.PropertyErrorf("on_status."+string(o), "%d is not a final status code; use 200 to 599", status))
			} else if first := r.lookup(status); first != o {
				errs = append(errs, sdk.PropertyErrorf("on_status."+string(o), "%d is also listed under %s; remove one of them", status, first))
			}
		}
	}
	return errs
}

// refusesForwarding reports whether a proxy that has refused a tunnel may have refused the request too.
func refusesForwarding(resp *response) bool {
	refusals := []int{http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented}
	return resp.forwarded && slices.Contains(refusals, resp.status)
}

// classify returns the meaning of a response. f is its SOAP fault, or nil.
func (s *sink) classify(m *sdk.Message, resp *response, f *fault) outcome {
	configured := s.props.OnStatus.lookup(resp.status)
	byDefault := s.defaultOutcome(m, resp.status)
	switch {
	case f != nil && f.blamesSender() && configured != delivered && byDefault != pause:
		return permanent
	case configured != "":
		return configured
	case s.isRefusedByFault(m, resp, f):
		return permanent
	case refusesTLS(resp), refusesForwarding(resp):
		return pause
	case resp.status == http.StatusNotModified && s.builder.method == http.MethodGet && hasHTTPCaller(m):
		return delivered
	case byDefault == delivered && (f != nil || resp.early): // some servers send faults with 200
		return inDoubt
	case byDefault == delivered:
		return s.confirm(m, resp)
	}
	return byDefault
}

// isRefusedByFault reports whether the service has refused a message with a declared fault. A waiting
// sender gets every fault instead, and an idempotent service can safely be asked again.
func (s *sink) isRefusedByFault(m *sdk.Message, resp *response, f *fault) bool {
	if s.props.RetryFaults || s.props.Idempotent || m.SenderWaits() {
		return false
	}
	fromService := resp.status == http.StatusInternalServerError || resp.status/100 == 2
	return fromService && f != nil && f.isDeclared()
}

func (s *sink) defaultOutcome(m *sdk.Message, status int) outcome {
	switch status {
	case http.StatusRequestTimeout, http.StatusMisdirectedRequest, http.StatusTooEarly:
		return retry
	case http.StatusUnauthorized:
		if s.props.Auth == authNone && s.builder.credentialsVary() {
			return accessDenied(m)
		}
		return pause
	case http.StatusForbidden:
		return accessDenied(m)
	case http.StatusProxyAuthRequired, http.StatusTooManyRequests,
		http.StatusServiceUnavailable, http.StatusNetworkAuthenticationRequired:
		return pause
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		if s.builder.target.varies() { // one message must not stop the others
			return permanent
		}
		return pause
	case http.StatusConflict:
		if s.props.Idempotent && (m.Attempted || m.Redelivered) { // the earlier request may still be running
			return inDoubt
		}
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported:
		return permanent
	}
	switch status / 100 {
	case 2:
		return delivered
	case 4:
		return permanent
	}
	return inDoubt // including 302 and 303, which lead to a login page or to a receipt
}

// failure returns the error for a response that is not a delivery.
func (s *sink) failure(o outcome, r *request, resp *response, f *fault) error {
	text := strings.TrimSpace(fmt.Sprintf("%s returned %d %s", s.builder.target.origin(), resp.status, http.StatusText(resp.status)))
	detail := string(resp.body[:min(len(resp.body), inspectBytes)])
	if f != nil {
		detail = f.String()
	}
	if detail = s.excerpt(detail, r.secrets); detail != "" {
		text += fmt.Sprintf(": %q", detail)
	}
	err := errors.New(text + s.remedy(r, resp))
	switch {
	case o == retry:
		return sdk.Busy(err)
	case o == pause:
		return s.markPause(resp, err)
	case o == permanent && resp.status == http.StatusRequestEntityTooLarge:
		return sdk.TooLarge(err, 0)
	case o == permanent:
		return sdk.Permanent(err)
	}
	err = fmt.Errorf("%w; the server may have processed the message", err)
	if f == nil && (resp.status == http.StatusBadGateway || resp.status == http.StatusGatewayTimeout) {
		return sdk.Unanswered(err) // the reply is the gateway's
	}
	if resp.status/100 == 2 && resp.cut {
		return sdk.Unanswered(err)
	}
	return err
}

// markPause marks the error of a response that pauses the port.
func (s *sink) markPause(resp *response, err error) error {
	wait := netconf.RetryAfter(resp.header, time.Now())
	configured := s.props.OnStatus.lookup(resp.status) == pause
	switch {
	case wait > 0, configured, resp.status == http.StatusTooManyRequests:
		return sdk.Throttled(err, wait)
	case resp.status == http.StatusProxyAuthRequired, resp.status == http.StatusNetworkAuthenticationRequired:
		return sdk.ConnectFailed(err)
	}
	return sdk.Disconnected(err) // only this message's URL or content may be affected
}

func (s *sink) remedy(r *request, resp *response) string {
	switch {
	case resp.status == http.StatusUnauthorized && s.props.Auth == authNone && s.builder.credentialsVary():
		return "; check the credentials that headers takes from the message"
	case resp.status == http.StatusUnauthorized && s.props.Auth == authNone && s.props.Signature != nil:
		return "; check signature.secret and the node's clock"
	case resp.status == http.StatusUnauthorized && s.props.Auth == authNone:
		return "; set auth and the credentials"
	case resp.status == http.StatusUnauthorized:
		return "; check the credentials for auth: " + s.props.Auth
	case refusesForwarding(resp):
		return "; check that the proxy allows this address"
	case refusesTLS(resp):
		return "; check client_certificate and the scheme in url"
	case resp.status/100 == 2 && resp.early:
		return " before the upload was complete"
	case resp.status/100 == 2 && resp.doubt != nil:
		return "; " + s.redact(resp.doubt.Error(), r.secrets)
	case resp.status/100 == 3:
		if to, err := s.builder.target.base().Parse(resp.header.Get("Location")); err == nil {
			return fmt.Sprintf("; the redirect to a page on %q was not followed, so check url and the credentials", s.excerpt(to.Scheme+"://"+to.Host, r.secrets))
		}
	}
	return ""
}
