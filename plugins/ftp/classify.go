package main

import (
	"io/fs"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// classify maps an error for package files. An error reply is a refusal, except for 421
// (shutting down or overloaded), which makes the endpoint wait. A broken connection uses up an
// attempt, because the file may be the cause.
func classify(err error) error {
	switch {
	case err == nil, sdk.IsDisconnected(err), sdk.IsBusy(err), sdk.IsGone(err):
		return err
	case replyCode(err) == ftpclient.StatusNotAvailable:
		return sdk.Disconnected(err)
	case !isRefusal(err):
		return files.Counted(err)
	case isMissing(err):
		return &missingError{err}
	}
	return files.Refused(err)
}

// classifyTransfer is classify for uploads. An aborted transfer uses up an attempt, because the
// file may be the cause.
func classifyTransfer(err error) error {
	switch replyCode(err) {
	case ftpclient.StatusTransfertAborted, ftpclient.StatusActionAborted:
		return files.Counted(err)
	}
	return classify(err)
}

// missingError is the reply for a file that does not exist. Servers also send it when they deny
// access.
type missingError struct{ error }

// Unwrap returns the server's reply.
func (m *missingError) Unwrap() error { return m.error }

// Is implements the interface of [errors.Is].
func (m *missingError) Is(target error) bool { return target == fs.ErrNotExist }
