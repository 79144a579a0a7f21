package popd

import (
	"sync"
	"time"
)

// journalMax limits the journal's memory use in a long-running demo.
const journalMax = 100_000

// Event records one client action.
type Event struct {
	Time time.Time
	// Session numbers the connections from 1. Number counts the commands within a session.
	Session uint32
	Number  int
	// Remote is the client's address.
	Remote string
	// Command is in upper case, or one of CONNECT, GREETING and DISCONNECT.
	Command string
	// Argument is the command's argument. It is empty if it would reveal a secret.
	Argument string
	// UIDL identifies the message of a RETR or DELE.
	UIDL string
}

// Fault is a failure to inject at a command.
type Fault int

const (
	// None injects no fault.
	None Fault = iota
	// DropBefore closes the connection without executing the command.
	DropBefore
	// DropAfter executes the command (QUIT deletes), then closes the connection without replying.
	DropAfter
	// Silent ignores the command and leaves the connection open.
	Silent
	// Half sends half of the reply and closes the connection.
	Half
	// HalfSilent sends half of the reply and leaves the connection open.
	HalfSilent
	// Refuse replies -ERR without executing the command.
	Refuse
)

type journal struct {
	log func(Event)

	mu   sync.Mutex
	list []Event
}

func (j *journal) add(e Event) {
	j.mu.Lock()
	if len(j.list) >= journalMax {
		j.list = append(j.list[:0], j.list[journalMax/10:]...)
	}
	j.list = append(j.list, e)
	j.mu.Unlock()
	if j.log != nil {
		j.log(e)
	}
}

func (j *journal) events() []Event {
	j.mu.Lock()
	defer j.mu.Unlock()
	return append([]Event(nil), j.list...)
}
