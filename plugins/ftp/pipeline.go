package main

import (
	"strings"
	"sync/atomic"
)

const (
	// aheadMax is the maximum number of commands in flight. That is enough to hide the round
	// trip, and the replies fit in any socket buffer, so neither side blocks waiting for the
	// other to read.
	aheadMax = 32
	// aheadBytes limits their total size, unless a single command is longer. Servers read
	// commands into buffers of a few kilobytes.
	aheadBytes = 2 << 10
)

// pipelining tracks whether a server handles pipelined commands. RFC 959 neither forbids nor
// guarantees it, and some servers discard input that follows a command. Only commands without a
// data connection are pipelined, because firewalls that watch for the reply to EPSV or PASV may
// miss it among others.
type pipelining struct{ state atomic.Int32 }

const (
	pipeliningUnproven int32 = iota
	pipeliningProven         // a pipelined batch has succeeded
	pipeliningOff            // the first attempt broke the connection, or disable_pipelining is set
)

func (p *pipelining) off() bool { return p.state.Load() == pipeliningOff }

func (p *pipelining) worked() { p.state.CompareAndSwap(pipeliningUnproven, pipeliningProven) }

// broke records that a connection broke with pipelined commands in flight, and reports whether
// that disabled pipelining. Once pipelining has worked, a broken connection is assumed to have
// another cause.
func (p *pipelining) broke() bool {
	return p.state.CompareAndSwap(pipeliningUnproven, pipeliningOff)
}

// exchange is a sequence of commands that the library will send. lines has their exact text, and
// run makes the library send them and read all replies.
type exchange struct {
	lines []string
	run   func() error
}

// pipelined runs n exchanges in order, with many commands in flight. The results are valid only
// if it returns nil, because a missing reply goes unnoticed until the end and shifts later
// replies onto earlier commands.
func (s *session) pipelined(n int, at func(i int) exchange) error {
	for begin := 0; begin < n; {
		window := s.window(begin, n, at)
		if err := s.runWindow(window); err != nil {
			return err
		}
		begin += len(window)
	}
	return nil
}

// window returns the next batch of exchanges, starting at begin. The batch is never empty.
func (s *session) window(begin, n int, at func(i int) exchange) []exchange {
	var window []exchange
	commands, size := 0, 0
	for i := begin; i < n; i++ {
		e := at(i)
		for _, line := range e.lines {
			commands, size = commands+1, size+len(line)+2
		}
		if len(window) > 0 && (commands > aheadMax || size > aheadBytes) {
			break
		}
		window = append(window, e)
	}
	return window
}

func (s *session) runWindow(window []exchange) error {
	together := s.mayPipeline(window)
	if together {
		var lines []byte
		for _, e := range window {
			for _, line := range e.lines {
				lines = append(append(lines, line...), "\r\n"...)
			}
		}
		s.pipelining = true
		if err := s.control.SendAhead(lines); err != nil {
			return err
		}
	}
	for _, e := range window {
		if err := e.run(); err != nil {
			return err
		}
	}
	if together {
		s.pipelining = false
		s.end.pipelining.worked()
	}
	return nil
}

// mayPipeline reports whether the commands can be sent together. Names that cannot be part of a
// command are left to the library, which refuses them.
func (s *session) mayPipeline(window []exchange) bool {
	commands := 0
	for _, e := range window {
		for _, line := range e.lines {
			if strings.ContainsAny(line, "\r\n") {
				return false
			}
			commands++
		}
	}
	return commands > 1 && !s.end.pipelining.off()
}
