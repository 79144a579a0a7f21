package main

import (
	"bufio"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
)

// scriptedServer returns responses chosen by the test, which the in-memory server cannot do. It
// always holds the emails with UIDs 11 and 12.
type scriptedServer struct {
	props map[string]any
	// content returns the items of a FETCH response.
	content func(uid int, mail string) string
	// selected holds the untagged responses to SELECT, and done the tagged one.
	selected []string
	done     string
	// refusals maps a substring of a command to its response.
	refusals map[string]string
	// ignoresFlags makes STORE succeed without storing anything.
	ignoresFlags bool
	// breaks is a fetch item and a UID. Requesting them closes the connection.
	breaks string
	// caps holds additional capabilities.
	caps string
	// logins holds the capabilities that only the greeting has.
	logins string
	// intercept replaces the response to a command if it returns a tagged response.
	intercept func(command string) (untagged []string, done string)

	mu     sync.Mutex
	flags  map[int]string
	copies int // number of COPY commands
}

func scriptedMail(uid int) string { return string(plainMail(uid)) }

func literalOf(mail string) string { return fmt.Sprintf("BODY[] {%d}\r\n%s", len(mail), mail) }

func startScripted(t testing.TB, change func(*scriptedServer)) *scriptedServer {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &scriptedServer{
		props:    map[string]any{"address": l.Addr().String(), "user": testUser, "password": testPassword, "timeout": "10s"},
		content:  func(uid int, mail string) string { return fmt.Sprintf("UID %d %s", uid, literalOf(mail)) },
		selected: []string{"OK [PERMANENTFLAGS (\\Seen \\Deleted)] kept"},
		done:     "OK [READ-WRITE] selected",
		flags:    map[int]string{11: "", 12: ""},
	}
	change(s)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			running.Go(func() {
				defer conn.Close()
				s.serve(conn)
			})
		}
	})
	t.Cleanup(func() { // runs after the sources, which are created later, are closed
		l.Close()
		running.Wait()
	})
	return s
}

func (s *scriptedServer) serve(conn net.Conn) {
	fmt.Fprint(conn, "* OK [CAPABILITY IMAP4rev1 UIDPLUS"+s.logins+"] ready\r\n")
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		tag, command, _ := strings.Cut(lines.Text(), " ")
		if item, uid, _ := strings.Cut(s.breaks, " "); item != "" && strings.Contains(command, item) && asksFor(command, uid) {
			return
		}
		untagged, done := s.answer(command)
		for _, line := range untagged {
			fmt.Fprintf(conn, "* %s\r\n", line)
		}
		fmt.Fprintf(conn, "%s %s\r\n", tag, done)
	}
}

// asksFor reports whether a command refers to the given UID.
func asksFor(command, uid string) bool {
	set := strings.Fields(command)[2]
	return set == "11:12" || slices.Contains(strings.Split(set, ","), uid)
}

func (s *scriptedServer) answer(command string) (untagged []string, done string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.intercept != nil {
		if untagged, done = s.intercept(command); done != "" {
			return untagged, done
		}
	}
	for words, refusal := range s.refusals {
		if strings.Contains(command, words) {
			return nil, refusal
		}
	}
	uids := slices.Sorted(maps.Keys(s.flags))
	switch words := strings.Fields(command); {
	case words[0] == "CAPABILITY":
		untagged = []string{"CAPABILITY IMAP4rev1 UIDPLUS" + s.caps}
	case words[0] == "SELECT", words[0] == "EXAMINE":
		untagged = append([]string{"2 EXISTS", "FLAGS (\\Seen \\Deleted)", "OK [UIDVALIDITY 7] valid"}, s.selected...)
		if words[0] == "EXAMINE" {
			return untagged, "OK [READ-ONLY] examined"
		}
		return untagged, s.done
	case strings.HasPrefix(command, "UID SEARCH"):
		found := "SEARCH"
		for _, uid := range uids {
			if s.flags[uid] == "" {
				found += fmt.Sprintf(" %d", uid)
			}
		}
		untagged = []string{found}
	case strings.HasPrefix(command, "UID COPY"):
		s.copies++
	case strings.HasPrefix(command, "UID FETCH"), strings.HasPrefix(command, "UID STORE"):
		for i, uid := range uids {
			if strings.Contains(words[2], fmt.Sprint(uid)) || words[2] == "11:12" || words[2] == "1:*" {
				untagged = append(untagged, fmt.Sprintf("%d FETCH (%s)", i+1, s.items(uid, command)))
			}
		}
	}
	return untagged, "OK done"
}

func (s *scriptedServer) items(uid int, command string) string {
	switch {
	case strings.Contains(command, "BODY.PEEK[]"):
		return s.content(uid, scriptedMail(uid))
	case strings.Contains(command, "HEADER.FIELDS"):
		header := fmt.Sprintf("Subject: =?utf-8?q?F=C3=BCr?= Order %d\r\n\r\n", uid)
		return fmt.Sprintf("UID %d BODY[HEADER.FIELDS (From Subject)] {%d}\r\n%s", uid, len(header), header)
	case strings.Contains(command, "RFC822.SIZE"):
		return fmt.Sprintf("RFC822.SIZE %d UID %d", len(scriptedMail(uid)), uid)
	case strings.Contains(command, "STORE") && !s.ignoresFlags:
		_, flags, _ := strings.Cut(command, "(")
		s.flags[uid] = strings.TrimSuffix(flags, ")")
	}
	return fmt.Sprintf("FLAGS (%s) UID %d", s.flags[uid], uid)
}
