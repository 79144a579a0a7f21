package ftpd

import (
	"sync"
	"time"
)

// journalMax limits the journal's memory use in a long-running demo.
const journalMax = 100_000

// Event records one client action.
type Event struct {
	Time time.Time
	// Session numbers the control connections from 1.
	Session uint32
	// Remote is the client's address.
	Remote string
	// Command is the FTP command in upper case, or one of CONNECT, DISCONNECT,
	// and TLS for a finished handshake on either channel.
	Command string
	// Path is the command's path. To is the new path of an RNTO.
	Path, To string
	// Bytes is the amount transferred by RETR, STOR or APPE, which are recorded when they finish.
	Bytes int64
	// Resumed is set on a TLS event if an earlier session was resumed.
	Resumed bool
	// Err is the command's error, or nil if it succeeded.
	Err error
}

type journal struct {
	log func(Event)

	mu   sync.Mutex
	list []Event
}

func (j *journal) add(e Event) {
	e.Time = time.Now()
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
