package main

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/cloudsoda/go-smb2"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// Status codes ([MS-ERREF], section 2.3.1) that need special handling. The library already maps
// the codes for existing names, missing names and denied access.
const (
	notImplemented     = 0xC0000002
	invalidRequest     = 0xC0000010
	sharingViolation   = 0xC0000043
	lockConflict       = 0xC0000054
	deletePending      = 0xC0000056
	logonFailure       = 0xC000006D
	accountRestriction = 0xC000006E
	passwordExpired    = 0xC0000071
	accountDisabled    = 0xC0000072
	notSupported       = 0xC00000BB
	shareGone          = 0xC00000C9
	noSuchShare        = 0xC00000CC
	fileClosed         = 0xC0000128
	sessionGone        = 0xC0000203
	accountLocked      = 0xC0000234
	notCovered         = 0xC0000257
	sessionExpired     = 0xC000035C
)

// classify marks error replies from the server as refusals. Connection errors stay unmarked.
func classify(err error) error {
	var response *smb2.ResponseError
	if !errors.As(err, &response) {
		return err // errors such as fs.ErrNotExist already count as refusals
	}
	switch response.Code {
	case sharingViolation, lockConflict, deletePending:
		return files.InUse(fmt.Errorf("another program has the file open: %w", err))
	case notImplemented, invalidRequest, notSupported:
		return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	case shareGone, sessionGone, sessionExpired, fileClosed:
		return err // a new connection may succeed
	}
	return files.Refused(explain(err))
}

func isInUse(err error) bool { return sdk.IsBusy(err) }

// explain adds the remedy to an error.
func explain(err error) error {
	var response *smb2.ResponseError
	if !errors.As(err, &response) {
		if errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%w; check this user's permissions on the share", err)
		}
		return err
	}
	hint := ""
	switch response.Code {
	case logonFailure:
		hint = "; check user, domain and password"
	case accountRestriction, accountDisabled, accountLocked, passwordExpired:
		hint = "; the account is locked, disabled or restricted, or its password has expired; contact the server's administrator"
	case noSuchShare:
		hint = "; check the share property"
	case notCovered:
		hint = "; this path is a DFS referral, which is not followed; set address and share to the server and share that hold it"
	}
	return fmt.Errorf("%w%s", err, hint)
}
