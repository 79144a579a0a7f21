package objects

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

var (
	// ErrConflict means that a request's condition did not hold.
	ErrConflict = errors.New("the object was created, replaced or deleted in the meantime")
	errNoUpload = errors.New("the upload no longer exists")
)

// Cause is the meaning of a service's error code.
type Cause int

// The causes. For the zero value, the status decides.
const (
	Missing Cause = iota + 1
	MissingUpload
	Conflict
	Denied
	Locked
	Archived
	Invalid
	Throttled
	BadLogin
	// BadSignature is like BadLogin, but one object's name or metadata can also cause it.
	BadSignature
	BadEndpoint
	// Full means that the server has refused a write for lack of space or quota.
	Full
)

// RefusesCredentials reports whether new credentials may help.
func (c Cause) RefusesCredentials() bool { return c == BadLogin || c == BadSignature }

const loginRemedy = "check that the credentials are correct and have not expired, and the node's clock"

// causeByStatus is for unknown codes, and for responses to HEAD, which have none on S3.
var causeByStatus = map[int]Cause{
	http.StatusNotFound: Missing, http.StatusPreconditionFailed: Conflict, http.StatusForbidden: Denied,
	http.StatusTooManyRequests: Throttled, http.StatusUnauthorized: BadLogin,
	http.StatusMovedPermanently: BadEndpoint, http.StatusTemporaryRedirect: BadEndpoint,
	http.StatusInsufficientStorage: Full,
}

// serverError is a response that leaves open whether the request took effect.
type serverError struct{ error }

func isServerError(err error) bool {
	_, ok := errors.AsType[serverError](err)
	return ok
}

// ResponseError returns the error for a response. text must not contain secrets.
func ResponseError(resp *http.Response, cause Cause, text string) error {
	status := resp.StatusCode
	err := errors.New(strings.TrimSpace(fmt.Sprintf("the server returned %d %.300s", status, text)))
	if cause == 0 {
		cause = causeByStatus[status]
	}
	switch cause {
	case Missing:
		return fmt.Errorf("%w: %w", err, fs.ErrNotExist)
	case MissingUpload:
		return fmt.Errorf("%w: %w", err, errNoUpload)
	case Conflict:
		return fmt.Errorf("%w: %w", err, ErrConflict)
	case Denied:
		return fmt.Errorf("%w: %w", err, fs.ErrPermission)
	case Locked:
		return files.InUse(err)
	case Archived:
		return sdk.Permanent(fmt.Errorf("%w; %s", err, reasonArchived))
	case Invalid:
		return sdk.Permanent(err)
	case Throttled:
		return sdk.Throttled(err, netconf.RetryAfter(resp.Header, time.Now()))
	case Full: // not Throttled, so that the runtime can blame an object that is too large while others arrive
		return sdk.Disconnected(fmt.Errorf("%w; the storage is full or its quota is exhausted; free some space or raise the quota", err))
	case BadLogin:
		return sdk.ConnectFailed(fmt.Errorf("%w; %s", err, loginRemedy))
	case BadSignature:
		return sdk.Disconnected(fmt.Errorf("%w; %s", err, loginRemedy))
	case BadEndpoint:
		return sdk.Disconnected(fmt.Errorf("%w; check url and the endpoint's other properties", err))
	}
	switch {
	case status == http.StatusNotImplemented:
		return sdk.Disconnected(fmt.Errorf("%w; the server must support conditional requests and multipart uploads", err))
	case status/100 == 4:
		return files.Refused(err)
	}
	return serverError{err}
}

// GatewayError returns the error for a response that is not from the service, such as a maintenance
// page. It must not count as a missing upload, because that would imply delivery.
func GatewayError(status int) error {
	return sdk.Interrupted(fmt.Errorf("a response with status %d is not from the storage service; check url, and any proxy or gateway", status))
}

// outage marks a failure of the server or the network. The request must be unable to publish a message.
func outage(err error) error {
	if isServerError(err) || sdk.IsUnanswered(err) {
		return sdk.Disconnected(err)
	}
	return err
}

// isMissing reports whether an object or upload does not exist.
func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, errNoUpload) }

func ignoreMissing(err error) error {
	if isMissing(err) {
		return nil
	}
	return err
}
