package main

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/cloudsoda/go-smb2"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// Status codes ([MS-ERREF], section 2.3.1) that need special handling. The library already maps
// the codes for existing names, missing names and denied access.
const (
	notImplemented     = 0xC0000002
	invalidRequest     = 0xC0000010
	accessDenied       = 0xC0000022
	sharingViolation   = 0xC0000043
	quotaExceeded      = 0xC0000044
	lockConflict       = 0xC0000054
	deletePending      = 0xC0000056
	noLogonServers     = 0xC000005E
	logonFailure       = 0xC000006D
	accountRestriction = 0xC000006E
	invalidLogonHours  = 0xC000006F
	invalidWorkstation = 0xC0000070
	passwordExpired    = 0xC0000071
	accountDisabled    = 0xC0000072
	diskFull           = 0xC000007F
	noResources        = 0xC000009A
	writeProtected     = 0xC00000A2
	notSupported       = 0xC00000BB
	shareGone          = 0xC00000C9
	noSuchShare        = 0xC00000CC
	sharingPaused      = 0xC00000CF
	fileClosed         = 0xC0000128
	logonTypeRefused   = 0xC000015B
	accountExpired     = 0xC0000193
	sessionGone        = 0xC0000203
	noServerResources  = 0xC0000205
	passwordMustChange = 0xC0000224
	accountLocked      = 0xC0000234
	notCovered         = 0xC0000257
	sessionExpired     = 0xC000035C
	ntlmBlocked        = 0xC0000418
	diskQuotaExceeded  = 0xC0000802
)

// statusOf returns the status code in err, or 0.
func statusOf(err error) uint32 {
	var response *smb2.ResponseError
	if errors.As(err, &response) {
		return response.Code
	}
	return 0
}

// classify marks error replies from the server as refusals. Connection errors stay unmarked.
func classify(err error) error {
	switch statusOf(err) {
	case 0:
		if errors.Is(err, smb2.ErrRequestNotAccepted) {
			return overloaded(err)
		}
		return err // errors such as fs.ErrNotExist already count as refusals
	case sharingViolation, lockConflict, deletePending:
		return files.InUse(fmt.Errorf("%w: %w", errOpenElsewhere, err))
	case notImplemented, invalidRequest, notSupported:
		return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	case diskFull, quotaExceeded, diskQuotaExceeded:
		return files.NoSpace(err)
	case noResources, noServerResources, sharingPaused:
		return overloaded(err)
	case writeProtected:
		return files.Refused(sdk.Disconnected(err))
	case shareGone, sessionGone, sessionExpired, fileClosed:
		return err // a new connection may succeed
	}
	return files.Refused(explain(err))
}

func overloaded(err error) error {
	return files.Refused(sdk.Throttled(fmt.Errorf("the server is overloaded or paused: %w", err), 0))
}

func isInUse(err error) bool { return sdk.IsBusy(err) }

// explain adds the remedy to an error.
func explain(err error) error {
	hint := ""
	switch statusOf(err) {
	case 0:
		if errors.Is(err, fs.ErrPermission) {
			hint = "; check this user's permissions on the share"
		}
	case logonFailure:
		hint = "; check user, domain and password"
	case accountRestriction, accountDisabled, accountLocked, accountExpired, passwordExpired, passwordMustChange,
		invalidLogonHours, invalidWorkstation, logonTypeRefused:
		hint = "; the account is locked, disabled or restricted, or its password has expired; contact the server's administrator"
	case noLogonServers:
		hint = "; the server cannot reach a domain controller; contact its administrator"
	case ntlmBlocked:
		hint = "; the server does not allow NTLM; set keytab to log in with Kerberos"
	case noSuchShare:
		hint = "; check the share property"
	case notCovered:
		hint = "; the path is in a DFS namespace, but the server has no referral for it; check the link in DFS Management"
	}
	return fmt.Errorf("%w%s", err, hint)
}

// explainLogin adds the remedy to a login error. The library reports some causes only as text.
func explainLogin(err error, kerberos bool) error {
	switch {
	case sdk.IsThrottled(classify(err)):
		return classify(err)
	case strings.Contains(err.Error(), "guest account"):
		return fmt.Errorf("%w; the server treats this user as a guest, which is not supported; check user, domain and password", err)
	case kerberos && (statusOf(err) != 0 || errors.As(err, new(*smb2.InvalidResponseError))):
		return fmt.Errorf("%w; the server rejected the Kerberos ticket; check that the service principal name belongs to this server, and that the clocks agree", err)
	}
	return explain(err)
}

var kdcRefusalText = regexp.MustCompile(`KDC_ERR_(PREAUTH_FAILED|CLIENT_REVOKED|KEY_EXPIRED|C_PRINCIPAL_UNKNOWN)`)

// markRefusal marks a login's error if the server or the KDC has rejected the credentials.
func markRefusal(err error) error {
	switch statusOf(err) {
	case logonFailure, accountDisabled, accountLocked, accountExpired, passwordExpired, passwordMustChange,
		accountRestriction, invalidLogonHours, invalidWorkstation, logonTypeRefused, ntlmBlocked:
		return sdk.LoginRefused(err)
	}
	if err != nil && kdcRefusalText.MatchString(err.Error()) {
		return sdk.LoginRefused(err)
	}
	return err
}
