package main

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// classify maps an error for package files. An error reply is a refusal. An outage makes the
// endpoint wait. A broken connection uses up an attempt, because the file may be the cause.
func classify(err error) error {
	switch {
	case err == nil, sdk.IsDisconnected(err), sdk.IsBusy(err), sdk.IsGone(err):
		return err
	case errors.As(err, new(dataDialError)): // the command was not sent
		return sdk.ConnectFailed(err)
	case outage(err) != nil && isRefusal(err):
		return files.Refused(outage(err))
	case outage(err) != nil: // a server that runs out of space also breaks the data connection
		return outage(err)
	case !isRefusal(err) && replyCode(err) == 0 && !sdk.IsPermanent(err):
		return files.Counted(sdk.Interrupted(err))
	case !isRefusal(err):
		return files.Counted(err)
	case isMissing(err):
		return &missingError{err}
	}
	return files.Refused(err)
}

// classifyTransfer is classify for uploads. A failed write is an outage. Any other aborted transfer
// uses up an attempt, because the file may be the cause.
func classifyTransfer(err error) error {
	code := replyCode(err)
	aborted := code == ftpclient.StatusTransfertAborted || code == ftpclient.StatusActionAborted
	if !aborted || outage(err) != nil {
		return classifyCreate(err)
	}
	if !isFailedWrite(err) {
		return files.Counted(err)
	}
	// Unlike NoSpace, this lets the runtime blame a file that is too large while others arrive.
	failed := sdk.Disconnected(fmt.Errorf("%w; the server could not store the file: check its free space and the user's quota", err))
	if isRefusal(err) {
		return files.Refused(failed)
	}
	return failed
}

// classifyCreate is classify for commands that create a file or directory.
func classifyCreate(err error) error {
	switch {
	case !isRefusal(err) || outage(err) != nil:
	case isMissing(err) && deniedText.MatchString(err.Error()):
		return fmt.Errorf("%w: %w", err, fs.ErrPermission)
	case replyCode(err) == ftpclient.StatusBadFileName:
		return fmt.Errorf("%w: missing directory, invalid name or %w", err, fs.ErrPermission)
	}
	return classify(err)
}

// deniedText distinguishes a 550 reply about permissions from one about a missing directory.
var deniedText = regexp.MustCompile(`(?i)permission denied|access (is )?denied`)

// missingError is the reply for a file that does not exist. Servers also send it when they deny
// access.
type missingError struct{ error }

// Unwrap returns the server's reply.
func (m *missingError) Unwrap() error { return m.error }

// Is implements the interface of [errors.Is].
func (m *missingError) Is(target error) bool { return target == fs.ErrNotExist }
