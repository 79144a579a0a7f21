package main

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// Some servers end an incomplete listing with a success code. Only the text of the reply differs.
var incompleteListings = []struct {
	reply  *regexp.Regexp
	remedy string
}{
	{ // Pure-FTPd: "Output truncated to 10000 matches"
		regexp.MustCompile(`(?im)^.*\b(output|list|listing|results?) (is |was )?truncated\b.*$`),
		"move files out of the directory, or raise the server's limit (LimitRecursion in Pure-FTPd)",
	},
	{ // vsftpd: "Transfer done (but failed to open directory)."
		regexp.MustCompile(`(?im)^.*\bfailed to open directory\b.*$`),
		"grant the user permission to read the directory",
	},
}

// noteTruncation checks the reply that ended a listing.
func (s *session) noteTruncation() {
	for _, known := range incompleteListings {
		if line := known.reply.FindString(s.control.TransferReply()); line != "" {
			s.truncation = replyErrorf("%w: the server replied %q; %s", sdk.ErrTruncated, strings.TrimSpace(line), known.remedy)
		}
	}
}

// nameList requests NLST of the current directory.
func (s *session) nameList() ([]string, error) {
	names, err := s.ftp.NameList("")
	if err != nil {
		return nil, fmt.Errorf("list names: %w", err)
	}
	s.noteTruncation()
	return names, nil
}
