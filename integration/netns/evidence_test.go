package netns

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// command is one FTP command, logged by the server on receipt. The server's processes append to
// one file under a lock, so line order is command order across all sessions.
type command struct {
	// line is the 1-based line number in the log, and text is the line.
	line int
	text string
	// client is the address, which identifies the node. session numbers the sessions.
	client  string
	session int
	verb    string
	arg     string
	// connected is the line at which the session's client connected or logged in, or 0 if that
	// is not in the log.
	connected int
	// reply is the code of the last reply to the command, or 0 if there was none.
	reply int
}

// logLine is a line of vsftpd's log with log_ftp_protocol=YES:
//
//	Mon Nov 23 03:44:01 2026 [pid 2469] [tester] FTP command: Client "10.77.0.11", "CWD out"
//	Mon Nov 23 03:44:01 2026 [pid 2469] CONNECT: Client "10.77.0.11"
var logLine = regexp.MustCompile(`\[pid (\d+)\] (?:\[[^\]]*\] )?(FTP command|FTP response|CONNECT): Client "([^"]*)"(?:, "(.*)")?$`)

// readLog parses the server's log. It skips lines that are neither commands nor replies.
func readLog(r io.Reader) ([]command, error) {
	var commands []command
	sessions, open, line := map[string]int{}, map[string]int{}, 0 // both by process
	connected := map[string]int{}                                 // by process
	logins := map[string][]int{}                                  // by client: lines of logins without a session yet
	next := 0
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		line++
		m := logLine.FindStringSubmatch(lines.Text())
		if m == nil {
			continue
		}
		pid, what, client, text := m[1], m[2], m[3], m[4]
		code, _ := strconv.Atoi(text[:min(3, len(text))])
		// One process handles the login and another the rest of the session. Either may reuse
		// the PID of an earlier process.
		if what == "CONNECT" || sessions[pid] == 0 || what == "FTP response" && code == 230 {
			next++
			sessions[pid] = next
			delete(open, pid)
			delete(connected, pid)
			switch open := logins[client]; {
			case what != "FTP command":
				connected[pid] = line
			case len(open) > 0: // the post-login process has a different PID
				connected[pid] = open[len(open)-1]
				logins[client] = open[:len(open)-1]
			}
		}
		switch what {
		case "FTP command":
			verb, arg, _ := strings.Cut(text, " ")
			commands = append(commands, command{
				line: line, text: lines.Text(), client: client, session: sessions[pid], verb: verb, arg: arg,
				connected: connected[pid],
			})
			open[pid] = len(commands) - 1
			if verb == "PASS" {
				logins[client] = append(logins[client], line)
			}
		case "FTP response":
			if i, ok := open[pid]; ok {
				commands[i].reply = code
			}
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("the server's log, line %d: %w", line, err)
	}
	return commands, nil
}

// overlaps holds the log's evidence of concurrent owners.
type overlaps struct {
	// late holds the tolerated commands. Each is the last command of its session, and the only
	// one that follows another node's first command. It was sent before its process was killed,
	// frozen or partitioned, and no lease can recall it (see docs/guarantees.md). The FTP client
	// waits for each reply, so a session has at most one such command. The first command on a
	// connection opened while its node was the owner is also tolerated if no other follows: a
	// partitioned node's kernel retransmits it when the partition heals, even if the process has
	// exited.
	late []command
	// violations describes each violation, with its log lines.
	violations []string
	// owners lists the clients in the order in which they acted, ignoring late commands. lines
	// holds the line at which each started.
	owners []string
	lines  []int
}

// checkOverlaps finds sessions that continue after the first command of a later session from
// another client. A node that loses a group and regains it starts a new session, because its
// plugin is restarted in between.
func checkOverlaps(commands []command) overlaps {
	var o overlaps
	first := map[int]int{} // by session: index of its first command
	own := map[int][]int{} // by session: indexes of its commands
	for i, c := range commands {
		if _, known := first[c.session]; !known {
			first[c.session] = i
		}
		own[c.session] = append(own[c.session], i)
	}
	isLate := strays(commands, own)
	for session, mine := range own {
		if isLate[mine[0]] {
			continue
		}
		began, ended := first[session], mine[len(mine)-1]
		for i := began + 1; i < ended; i++ {
			if commands[i].client == commands[began].client || first[commands[i].session] <= began || isLate[i] {
				continue
			}
			after := 0
			for _, j := range mine {
				if j > i {
					after++
				}
			}
			if after == 1 {
				isLate[ended] = true
			} else {
				o.violations = append(o.violations, fmt.Sprintf(
					"%s sent %d more commands after %s started:\n  %d: %s\n  %d: %s\n  %d: %s",
					commands[began].client, after, commands[i].client, commands[began].line, commands[began].text,
					commands[i].line, commands[i].text, commands[ended].line, commands[ended].text))
			}
			break
		}
	}
	for i, c := range commands {
		switch {
		case isLate[i]:
			o.late = append(o.late, c)
		case len(o.owners) == 0 || o.owners[len(o.owners)-1] != c.client:
			o.owners, o.lines = append(o.owners, c.client), append(o.lines, c.line)
		}
	}
	return o
}

// strays finds single-command sessions whose client connected or logged in as the owner, but had
// lost ownership when the command arrived. There may be several at a time; each is evaluated
// independently.
func strays(commands []command, own map[int][]int) map[int]bool {
	isStray := map[int]bool{}
	for i, c := range commands {
		if len(own[c.session]) > 1 || c.connected == 0 {
			continue
		}
		actedLast := func(line int) string { // the last client to act before that line
			for j := i - 1; j >= 0; j-- {
				if !isStray[j] && commands[j].line < line {
					return commands[j].client
				}
			}
			return ""
		}
		if now := actedLast(c.line); now != "" && now != c.client && actedLast(c.connected) == c.client {
			isStray[i] = true
		}
	}
	return isStray
}

// checkOrder describes the first owner change in the log that the ledger does not contain. The
// owners that the server saw must be a subsequence of the ledger's owners, since an owner that
// never acted does not appear in the log.
func checkOrder(o overlaps, ledger []string) string {
	at := 0
	for i, client := range o.owners {
		for at < len(ledger) && ledger[at] != client {
			at++
		}
		if at == len(ledger) {
			return fmt.Sprintf("owner number %d at the server, %s from line %d, did not own the group at that time; the server saw %v, the ledger's owners were %v",
				i+1, client, o.lines[i], o.owners, ledger)
		}
	}
	return ""
}

// checkRenames returns the final names that were used for more than one upload, which indicates
// a duplicate. A temporary name may be reused by each staging attempt.
func checkRenames(commands []command) []string {
	times, found := map[string]int{}, []string(nil)
	for _, c := range commands {
		if c.verb == "RNTO" && c.reply == 250 && !strings.Contains(c.arg, "/.fairlead-") {
			if times[c.arg]++; times[c.arg] == 2 {
				found = append(found, c.arg)
			}
		}
	}
	return found
}
