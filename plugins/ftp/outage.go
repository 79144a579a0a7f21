package main

import (
	"errors"
	"fmt"
	"net/textproto"
	"regexp"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// Servers also report quotas and rate limits with 450, 451 and 550, the codes for a problem with one
// file. Replies may quote the file's name, so the patterns are whole phrases, and a reply that
// matches aboutOneFile is never an outage.
var (
	noSpaceText   = regexp.MustCompile(`(?i)\b(quota (is )?(exceeded|reached)|exceeded (your )?(disk )?quota|storage limit exceeded|no space left|not enough space|disk (is )?full)\b`)
	rateLimitText = regexp.MustCompile(`(?i)\b(rate limit (exceeded|reached)|too many (requests|connections|transfers))\b`)
	aboutOneFile  = regexp.MustCompile(`(?i)no such file|not found|not exist|permission denied|access (is )?denied`)
)

// failedWriteText is how vsftpd, Pure-FTPd and ProFTPD report a failed write to their disk. Other
// servers use the same code, 451, for content that they reject.
var failedWriteText = regexp.MustCompile(`Failure writing to local file|Error during write to file|Transfer aborted\. Input/output error`)

// isFailedWrite reports whether the server could not store an upload.
func isFailedWrite(err error) bool {
	reply, ok := errors.AsType[*textproto.Error](err)
	if !ok || reply.Code != ftpclient.StatusActionAborted {
		return false
	}
	return failedWriteText.MatchString(reply.Msg)
}

// endsSession reports whether the server is closing the connection (421) or no longer considers the
// user logged in (530).
func endsSession(reply *textproto.Error) bool {
	return reply.Code == ftpclient.StatusNotAvailable ||
		reply.Code == ftpclient.StatusNotLoggedIn && !aboutOneFile.MatchString(reply.Msg)
}

// outage marks err as [sdk.Disconnected] if it has a reply that would be the same for any file. It
// returns nil for other errors. It must not be used if the message may have arrived.
func outage(err error) error {
	var reply *textproto.Error
	if !errors.As(err, &reply) || reply.Code < 400 {
		return nil
	}
	says := func(text *regexp.Regexp) bool {
		return text.MatchString(reply.Msg) && !aboutOneFile.MatchString(reply.Msg)
	}
	switch {
	case reply.Code == ftpclient.StatusCanNotOpenDataConnection:
		return sdk.ConnectFailed(err)
	case endsSession(reply):
		return sdk.Disconnected(err)
	case reply.Code == ftpclient.Status452, reply.Code == ftpclient.StatusExceededStorage, says(noSpaceText):
		return files.NoSpace(err)
	case says(rateLimitText):
		return sdk.Throttled(err, 0)
	case reply.Code == ftpclient.StatusStorNeedAccount:
		return sdk.Disconnected(fmt.Errorf("%w; check user and account", err))
	}
	return nil
}

// unavailable applies outage to an error that is not marked yet, so that it does not count against
// the file.
func unavailable(err error) error {
	if marked := outage(err); marked != nil && !sdk.IsDisconnected(err) {
		return marked
	}
	return err
}
