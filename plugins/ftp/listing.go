package main

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	ftpclient "github.com/jlaffaye/ftp"
)

// entry is one regular file of a directory.
type entry struct {
	name string
	// size is in bytes, or -1 if unknown.
	size int64
	// modified is zero if unknown.
	modified time.Time
	// precise means that modified is accurate to the second. LIST reports only minutes, or only
	// the day for old files.
	precise bool
}

// list returns all regular files in a directory, or an error. It changes into the directory
// first, because servers such as vsftpd and Pure-FTPd answer LIST of a missing directory with an
// empty listing.
func (s *session) list(dir string) ([]entry, error) {
	entries, _, err := s.listBoth(dir)
	return entries, err
}

// listBoth is like list, but also returns the names of subdirectories. If the server truncates the
// listing, it returns what it got together with an error.
func (s *session) listBoth(dir string) (entries []entry, below []string, err error) {
	s.truncation = nil
	if err := s.ftp.ChangeDir(dir); err != nil {
		return nil, nil, fmt.Errorf("change to directory %s: %w", dir, err)
	}
	if s.end.byNames() {
		entries, below, err := s.listNames(dir)
		if err != nil {
			return nil, nil, err
		}
		return entries, below, s.truncation
	}
	parsed, lines, err := s.rawList("")
	if s.meansEmpty(err) {
		err = nil // NLST will confirm it
	}
	if err != nil {
		return nil, nil, err
	}
	if s.ftp.IsTimePreciseInList() {
		entries, err = fromMLSD(lines)
	} else {
		entries, below, err = s.fromLIST(dir, parsed, lines)
	}
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		if e.name == "" || strings.ContainsAny(e.name, "/\x00") {
			return nil, nil, replyErrorf("the listing contains the invalid name %q", e.name)
		}
	}
	others := parsed
	if s.ftp.IsTimePreciseInList() {
		others = othersOfMLSD(lines)
	}
	s.links = nil
	for _, p := range others {
		switch {
		case p.Name == "" || p.Name == "." || p.Name == ".." || strings.ContainsAny(p.Name, "/\x00"):
		case p.Type == ftpclient.EntryTypeFolder:
			below = append(below, p.Name)
		case p.Type == ftpclient.EntryTypeLink:
			s.links = append(s.links, p.Name)
		}
	}
	return entries, below, s.truncation
}

var denied = regexp.MustCompile(`(?i)denied|permission|not allowed|forbidden`)

// meansEmpty reports whether a refused LIST means that the directory is empty. Several servers
// reply that way for a directory that can be entered.
func (s *session) meansEmpty(err error) bool {
	return isFileRefusal(err) && !s.ftp.IsTimePreciseInList() && isRefusal(err) && !denied.MatchString(err.Error())
}

// names returns the names of the regular files in a directory.
//
// NLST does not distinguish files from other entries, so in that mode it returns all names.
// Otherwise a file that the server reports nothing else about would be considered missing.
func (s *session) names(dir string) (map[string]bool, error) {
	if s.end.byNames() {
		return s.allNames(dir)
	}
	entries, err := s.list(dir)
	if err != nil {
		return nil, err
	}
	names := make(map[string]bool, len(entries))
	for _, e := range entries {
		names[e.name] = true
	}
	return names, nil
}

func (s *session) allNames(dir string) (map[string]bool, error) {
	if err := s.ftp.ChangeDir(dir); err != nil {
		return nil, fmt.Errorf("change to directory %s: %w", dir, err)
	}
	s.truncation = nil
	all, err := s.bareNames()
	if err = cmp.Or(err, s.truncation); err != nil {
		return nil, fmt.Errorf("list %s: %w", dir, err)
	}
	names := make(map[string]bool, len(all))
	for _, name := range all {
		names[name] = true
	}
	return names, nil
}

// rawList requests a listing and returns both the library's entries and the raw lines.
func (s *session) rawList(target string) ([]*ftpclient.Entry, []string, error) {
	s.record = &bytes.Buffer{}
	parsed, err := s.ftp.List(target)
	text := s.record.String()
	s.record = nil
	if err != nil {
		return nil, nil, err
	}
	s.noteTruncation()
	lines := splitLines(text)
	if !s.ftp.IsTimePreciseInList() {
		setSizes(parsed, lines)
		setYears(parsed, lines, time.Now())
	}
	return parsed, lines, nil
}

func splitLines(text string) []string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		line = strings.TrimSuffix(line, "\r")
		if strings.TrimSpace(line) != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// fromMLSD parses an RFC 3659 listing. The library's parser treats symbolic links as files and
// drops lines that it does not understand.
func fromMLSD(lines []string) ([]entry, error) {
	var entries []entry
	for _, line := range lines {
		e, regular, err := parseMLSD(line)
		if err != nil {
			return nil, err
		}
		if regular {
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// ownerFact matches facts that end in the middle of a user or group name.
var ownerFact = regexp.MustCompile(`(?i)(^|;)unix\.(owner|group)(name)?=[^;]*$`)

// cutFacts splits a line of MLSD into its facts and the name. RFC 3659 allows no spaces in facts,
// but ProFTPD sends names such as "domain users" unchanged.
func cutFacts(line string) (facts, name string, ok bool) {
	facts, name, ok = strings.Cut(line, " ")
	if ok && !strings.HasSuffix(facts, ";") && ownerFact.MatchString(facts) {
		facts, name, ok = strings.Cut(line, "; ")
		facts += ";"
	}
	return facts, name, ok
}

// parseMLSD reads a line such as "type=file;size=7;modify=20260105103300; name".
func parseMLSD(line string) (e entry, regular bool, err error) {
	facts, name, ok := cutFacts(line)
	if !ok || name == "" || facts != "" && !strings.HasSuffix(facts, ";") {
		return entry{}, false, replyErrorf("line %q is not valid MLSD; set listing: list, or if the line is part of a file name that contains a line break, rename that file", line)
	}
	e, kind := entry{name: name, size: -1}, "file"
	for fact := range strings.SplitSeq(strings.TrimSuffix(facts, ";"), ";") {
		key, value, _ := strings.Cut(fact, "=")
		switch strings.ToLower(key) {
		case "type":
			kind = strings.ToLower(value)
		case "size":
			if e.size, err = strconv.ParseInt(value, 10, 64); e.size < -1 {
				err = fmt.Errorf("invalid size %d", e.size)
			}
		case "modify":
			// This also parses fractional seconds.
			e.modified, err = time.ParseInLocation("20060102150405", value, time.UTC)
			e.precise = true
		}
		if err != nil {
			return entry{}, false, replyErrorf("line %q of MLSD: %w", line, err)
		}
	}
	return e, kind == "file" && name != "." && name != "..", nil
}

// othersOfMLSD returns the subdirectories, links and other non-files. The library wrongly treats
// the cdir and pdir entries as subdirectories, under whatever names they are listed.
func othersOfMLSD(lines []string) []*ftpclient.Entry {
	var others []*ftpclient.Entry
	for _, line := range lines {
		facts, name, _ := cutFacts(line)
		for fact := range strings.SplitSeq(strings.ToLower(facts), ";") {
			kind, typed := strings.CutPrefix(fact, "type=")
			switch {
			case !typed || kind == "file" || kind == "cdir" || kind == "pdir":
			case kind == "dir":
				others = append(others, &ftpclient.Entry{Name: name, Type: ftpclient.EntryTypeFolder})
			default:
				others = append(others, &ftpclient.Entry{Name: name, Type: ftpclient.EntryTypeLink})
			}
		}
	}
	return others
}

// fromLIST verifies that the library parsed every line of a LIST, whose format is not
// standardized. If it did not, or found no files, fromLIST requests NLST and queries each
// missing name. Subdirectories found that way are returned in below.
func (s *session) fromLIST(dir string, parsed []*ftpclient.Entry, lines []string) (entries []entry, below []string, err error) {
	known := map[string]bool{".": true, "..": true}
	for _, p := range parsed {
		known[p.Name] = true
		if p.Type == ftpclient.EntryTypeFile && p.Name != "." && p.Name != ".." {
			entries = append(entries, entry{name: p.Name, size: sizeOf(p), modified: p.Time})
		}
	}
	lost := unparsed(parsed, lines, known)
	if len(entries) > 0 && len(lost) == 0 {
		return entries, nil, nil
	}
	names, err := s.nameList()
	if err != nil {
		// Several servers refuse NLST of a directory without files.
		if isRefusal(err) && outage(err) == nil && len(lost) == 0 {
			return entries, nil, nil
		}
		return nil, nil, err
	}
	var missing []string
	for _, name := range names {
		name = path.Base(name)
		// Some servers include hidden files in NLST, but none do in LIST.
		if !known[name] && !strings.HasPrefix(name, ".") {
			missing = append(missing, name)
		}
	}
	if len(missing) == 0 {
		return entries, nil, nil
	}
	if len(parsed) == 0 && len(lost) > 0 && s.end.props.Listing != listingLIST {
		return nil, nil, s.useNames(sample(lost))
	}
	told, below, err := s.statNames(dir, missing)
	if err == nil {
		told, err = s.withoutVanished(dir, told)
	}
	if err != nil && !isRefusal(err) {
		return nil, nil, err
	}
	if unknown := slices.IndexFunc(told, func(e entry) bool { return e.size < 0 }); err != nil || unknown >= 0 {
		name := missing[0]
		if unknown >= 0 {
			name = told[unknown].name
		}
		return nil, nil, replyErrorf("cannot parse the server's LIST: %q is missing from it, and SIZE gives no information; sample line: %q; try listing: nlst, or if the line is part of a file name that contains a line break, rename that file", name, sample(lost))
	}
	if len(lost) > 0 { // otherwise the files may have arrived after the LIST
		s.end.oddLines.Do(func() {
			s.end.log.Warn("cannot parse some lines of the server's LIST; using SIZE and MDTM for those files", "line", printable(sample(lost)))
		})
	}
	return append(entries, told...), below, nil
}

// withoutVanished removes the entries that have no size because another client, such as another
// node, has claimed or deleted them since NLST.
func (s *session) withoutVanished(dir string, entries []entry) ([]entry, error) {
	if !slices.ContainsFunc(entries, func(e entry) bool { return e.size < 0 }) {
		return entries, nil
	}
	if err := s.ftp.ChangeDir(dir); err != nil { // statNames may have left it
		return nil, err
	}
	names, err := s.nameList()
	if err != nil && (!isRefusal(err) || outage(err) != nil) {
		return nil, err
	}
	listed := make(map[string]bool, len(names))
	for _, name := range names {
		listed[path.Base(name)] = true
	}
	return slices.DeleteFunc(entries, func(e entry) bool { return e.size < 0 && !listed[e.name] }), nil
}

// sizeOf returns the entry's size, or -1 if it is out of range.
func sizeOf(p *ftpclient.Entry) int64 {
	if p.Size > math.MaxInt64 {
		return -1
	}
	return int64(p.Size)
}

func sample(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return lines[0]
}

// notFile matches `ls -l` lines for entries such as sockets that are not files, directories or
// links, and are correctly skipped. The group captures the name, after a time ("10:33") or a
// year.
var notFile = regexp.MustCompile(`^[^-dl\s][-rwxsStT]{9}[+.@]? .* (?:\d\d:\d\d|\d{4}) (.+)$`)

// header is the first line of `ls -l`.
var header = regexp.MustCompile(`^[Tt]otal \d+$`)

// unparsed returns the lines that have no entry in parsed. Both are in the same order. It adds
// the names of special files to known.
func unparsed(parsed []*ftpclient.Entry, lines []string, known map[string]bool) []string {
	var lost []string
	for _, line := range lines {
		if len(parsed) > 0 {
			if strings.HasSuffix(line, listedName(parsed[0])) {
				parsed = parsed[1:]
				continue
			}
		}
		if header.MatchString(line) {
			continue
		}
		if m := notFile.FindStringSubmatch(line); m != nil {
			known[m[1]] = true
			continue
		}
		lost = append(lost, line)
	}
	return lost
}
