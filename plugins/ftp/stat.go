package main

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"
	"time"

	ftpclient "github.com/jlaffaye/ftp"
)

// fileStat holds a file's current attributes on the server.
type fileStat struct {
	exists bool
	// size is in bytes, or -1 if unknown.
	size int64
	// modified is zero if unknown.
	modified time.Time
}

// stat requests the attributes that identify a file's version, using the cheapest commands
// available: MLST (RFC 3659), SIZE and MDTM, or a listing. A file that the server has no
// information about is reported as missing, and package files verifies that.
func (s *session) stat(dir, name string) (fileStat, error) {
	f, err := s.requestStat(dir, name)
	if isBusyOrMissing(err) {
		return fileStat{}, s.confirmMissing(dir, name, err)
	}
	return f, err
}

var notFoundText = regexp.MustCompile(`(?i)no such file|not found|not exist`)

// confirmMissing returns nil if a listing shows that a refused file does not exist.
func (s *session) confirmMissing(dir, name string, refusal error) error {
	target := join(dir, name)
	mayBeUnlisted := strings.HasPrefix(path.Base(target), ".")
	if mayBeUnlisted && !notFoundText.MatchString(refusal.Error()) {
		return refusal
	}
	switch err := s.ftp.ChangeDir(path.Dir(target)); {
	case isMissing(err):
		return nil
	case err != nil:
		return err
	}
	f, err := s.statInDirectory(dir, name)
	if f.exists || isMissing(err) { // a refused listing proves nothing
		return refusal
	}
	return err
}

func (s *session) requestStat(dir, name string) (fileStat, error) {
	target := join(dir, name)
	if s.ftp.IsTimePreciseInList() {
		f, err := s.statMLST(target)
		if !needsOtherCommand(err) {
			return f, err
		}
	}
	if !s.ftp.IsGetTimeSupported() {
		return s.statLIST(dir, name)
	}
	f, err := s.statSIZE(target)
	if isUnknownCommand(err) {
		return s.statLIST(dir, name)
	}
	if err != nil || !f.exists {
		return f, err
	}
	f.modified, f.exists, err = s.modified(dir, name)
	if err == nil && f.exists && f.modified.IsZero() {
		return s.statLIST(dir, name)
	}
	return f, err
}

// modified requests a file's exact modification time. The time is zero if the server does not
// support MDTM.
func (s *session) modified(dir, name string) (t time.Time, exists bool, err error) {
	if !s.ftp.IsGetTimeSupported() || unsendable(name) {
		return time.Time{}, true, nil
	}
	target := join(dir, name)
	t, err = s.ftp.GetTime(target)
	switch {
	case err == nil:
		return t, true, nil
	case isMissing(err):
		return time.Time{}, false, nil
	case isUnknownCommand(err):
		return time.Time{}, true, nil
	}
	return time.Time{}, false, fmt.Errorf("get modification time of %s: %w", target, err)
}

// modifiedAll is like modified for many files, with pipelined commands.
func (s *session) modifiedAll(dir string, files []file) ([]mtimeReply, error) {
	answers := make([]mtimeReply, len(files))
	if !s.ftp.IsGetTimeSupported() {
		for i := range answers {
			answers[i].exists = true
		}
		return answers, nil
	}
	err := s.pipelined(len(files), func(i int) exchange {
		return exchange{
			lines: []string{"MDTM " + join(dir, files[i].name)},
			run: func() (err error) {
				answers[i].modified, answers[i].exists, err = s.modified(dir, files[i].name)
				if isBusyOrMissing(err) {
					return nil // Look checks it against a listing
				}
				return err
			},
		}
	})
	return answers, err
}

// statRequest requests the current attributes of one file.
type statRequest struct {
	name string // relative to the directory
	// timeOnly means that the size is not needed.
	timeOnly bool
}

// statAll is like stat for many files. It pipelines the commands if one or two per file suffice.
func (s *session) statAll(dir string, questions []statRequest) ([]fileStat, error) {
	facts := make([]fileStat, len(questions))
	open := make([]bool, len(questions)) // still unresolved after the pipelined commands
	ask := s.askFacts
	if s.ftp.IsTimePreciseInList() {
		ask = s.askMLST
	} else if !s.ftp.IsGetTimeSupported() {
		ask = nil
		for i := range open {
			open[i] = true
		}
	}
	if ask != nil {
		err := s.pipelined(len(questions), func(i int) exchange {
			return ask(dir, questions[i], &facts[i], &open[i])
		})
		if err != nil {
			return nil, err
		}
	}
	for i, q := range questions {
		if !open[i] {
			continue
		}
		var err error
		if facts[i], err = s.stat(dir, q.name); err != nil {
			return nil, err
		}
	}
	return facts, nil
}

func (s *session) askMLST(dir string, q statRequest, f *fileStat, open *bool) exchange {
	target := join(dir, q.name)
	return exchange{
		lines: []string{"MLST " + target},
		run: func() (err error) {
			*f, err = s.statMLST(target)
			if *open = needsOtherCommand(err) || isBusyOrMissing(err); *open {
				return nil
			}
			return err
		},
	}
}

// askFacts requests SIZE and MDTM. Both are sent before the first reply arrives, so both replies
// must be read even if the first is a refusal.
func (s *session) askFacts(dir string, q statRequest, f *fileStat, open *bool) exchange {
	target := join(dir, q.name)
	e := exchange{lines: []string{"MDTM " + target}}
	if !q.timeOnly {
		e.lines = []string{"SIZE " + target, "MDTM " + target}
	}
	e.run = func() error {
		*f = fileStat{exists: true, size: -1}
		if !q.timeOnly {
			var err error
			if *f, err = s.statSIZE(target); isUnknownCommand(err) || isBusyOrMissing(err) {
				*open = true
			} else if err != nil {
				return err
			}
		}
		t, exists, err := s.modified(dir, q.name)
		if isBusyOrMissing(err) {
			*open = true
			return nil
		}
		f.modified, f.exists = t, f.exists && exists
		*open = *open || exists && t.IsZero()
		return err
	}
	return e
}

// statMLST bypasses the library's MLST, which parses the time in the time zone of listings
// although RFC 3659 specifies UTC.
func (s *session) statMLST(target string) (fileStat, error) {
	_, text, err := s.command("MLST %s", target)
	if isMissing(err) && strings.ContainsAny(target, "[?*") {
		return fileStat{}, errOtherPath
	}
	if isMissing(err) {
		return fileStat{}, nil
	}
	if err != nil {
		return fileStat{}, fmt.Errorf("stat %s: %w", target, err)
	}
	e, regular, err := parseMLST(text)
	if err != nil {
		return fileStat{}, fmt.Errorf("stat %s: %w", target, err)
	}
	if !sameBase(e.name, target) {
		return fileStat{}, errOtherPath
	}
	return fileStat{exists: regular, size: e.size, modified: e.modified}, nil
}

// errOtherPath reports a reply that may be about another path. Apache FtpServer reads a path with [, ?
// or * as a pattern, and then describes the directory or reports the file as missing.
var errOtherPath = errors.New("the MLST reply describes another path")

// needsOtherCommand reports whether MLST has failed to describe a file that may exist.
func needsOtherCommand(err error) bool { return isUnknownCommand(err) || errors.Is(err, errOtherPath) }

// sameBase compares the last elements of two paths. Servers may change case, separators and spaces.
func sameBase(a, b string) bool {
	base := func(name string) string {
		return strings.TrimSpace(path.Base(strings.ReplaceAll(name, `\`, "/")))
	}
	return strings.EqualFold(base(a), base(b))
}

// parseMLST parses the lines between the first and last of a reply. Some servers spread the
// facts over several lines and repeat the name on each.
func parseMLST(text string) (e entry, regular bool, err error) {
	lines := strings.Split(text, "\n")
	facts, name := "", ""
	for _, line := range lines[1:max(1, len(lines)-1)] {
		more, path, ok := strings.Cut(strings.TrimLeft(line, " "), " ")
		if ok {
			facts, name = facts+more, path
		}
	}
	if name == "" {
		return entry{}, false, replyErrorf("cannot parse the MLST reply %q; set listing: list", text)
	}
	return parseMLSD(facts + " " + name)
}

// statSIZE requests only the size. The session is in binary mode, so the result is the true size
// of the content.
func (s *session) statSIZE(target string) (fileStat, error) {
	size, err := s.ftp.FileSize(target)
	if isMissing(err) {
		return fileStat{}, nil
	}
	if err != nil {
		return fileStat{}, fmt.Errorf("get size of %s: %w", target, err)
	}
	return fileStat{exists: true, size: size}, nil
}

// statLIST finds the file in a listing: of the file alone if the server supports that, and
// otherwise of its directory.
func (s *session) statLIST(dir, name string) (fileStat, error) {
	if s.end.byNames() {
		f, err := s.statSIZE(join(dir, name))
		if !isUnknownCommand(err) {
			return f, err
		}
		return s.statInDirectory(dir, name)
	}
	if parsed, _, err := s.rawList(join(dir, name)); err == nil && !s.ftp.IsTimePreciseInList() {
		for _, p := range parsed {
			if path.Base(p.Name) == path.Base(name) && p.Type == ftpclient.EntryTypeFile {
				return fileStat{exists: true, size: int64(p.Size), modified: p.Time}, nil
			}
		}
	} else if err != nil && !isRefusal(err) {
		return fileStat{}, err
	}
	return s.statInDirectory(dir, name)
}

func (s *session) statInDirectory(dir, name string) (fileStat, error) {
	dir, name = path.Split(join(dir, name))
	entries, _, err := s.listExpecting(path.Clean(dir), []string{name}) // a truncated listing can still prove that the file exists
	for _, e := range entries {
		if e.name == name {
			return fileStat{exists: true, size: e.size, modified: e.modified}, nil
		}
	}
	return fileStat{}, err
}

// size requests the size of a file that the adapter wrote or is about to replace.
func (s *session) size(dir, name string) (fileStat, error) {
	f, err := s.statSIZE(join(dir, name))
	if isBusyOrMissing(err) {
		return fileStat{}, s.confirmMissing(dir, name, err)
	}
	if isUnknownCommand(err) {
		return s.statLIST(dir, name)
	}
	return f, err
}
