package main

import (
	"strconv"
	"strings"
	"time"

	ftpclient "github.com/jlaffaye/ftp"
)

// setSizes corrects zero-padded sizes in a LIST, which some mainframes send and the library
// parses as octal.
func setSizes(parsed []*ftpclient.Entry, lines []string) {
	for _, line := range lines {
		if len(parsed) == 0 {
			return
		}
		before, ok := strings.CutSuffix(line, listedName(parsed[0]))
		if !ok {
			continue
		}
		for word := range strings.FieldsSeq(before) {
			octal, err := strconv.ParseUint(word, 0, 64)
			if size, decimal := strconv.ParseUint(word, 10, 64); err == nil && decimal == nil && word[0] == '0' && octal == parsed[0].Size {
				parsed[0].Size = size
			}
		}
		parsed = parsed[1:]
	}
}

// setYears sets the year of LIST entries that omit it ("Aug 31 10:33"), as entries from the last
// six months do. The library assumes the current year unless that is six months ahead. Near that
// age, or near New Year in another time zone, a file's time would change between listings and it
// would count as a new file.
func setYears(parsed []*ftpclient.Entry, lines []string, now time.Time) {
	for _, line := range lines {
		if len(parsed) == 0 {
			return
		}
		before, ok := strings.CutSuffix(line, listedName(parsed[0]))
		if !ok {
			continue
		}
		// The last word is a year for old files, and the size in DOS format.
		if words := strings.Fields(before); len(words) > 0 && strings.Contains(words[len(words)-1], ":") {
			parsed[0].Time = latest(parsed[0].Time, now)
		}
		parsed = parsed[1:]
	}
}

// latest returns the most recent occurrence of t's date and time that is at most a day after
// now. The margin covers clock skew and a misconfigured time zone.
func latest(t, now time.Time) time.Time {
	limit := now.Add(24 * time.Hour)
	inYear := func(year int) time.Time {
		return time.Date(year, t.Month(), t.Day(), t.Hour(), t.Minute(), 0, 0, t.Location())
	}
	year := limit.In(t.Location()).Year()
	if last := inYear(year); !last.After(limit) {
		return last
	}
	return inYear(year - 1)
}

// listedName returns the text that ends the LIST line for an entry.
func listedName(p *ftpclient.Entry) string {
	if p.Type == ftpclient.EntryTypeLink && p.Target != "" {
		return p.Name + " -> " + p.Target
	}
	return p.Name
}
