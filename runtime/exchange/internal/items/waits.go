package items

import "github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"

// Ticket stands for one message at one port in that port's queue.
type Ticket struct {
	Key, Port string
	// Attempts belongs to the queue while the message waits.
	Attempts *ports.Attempts
	// Limited means that the send counts against the location's max_in_flight at the port.
	Limited bool
	// ForSteps means that the port's steps cannot run.
	ForSteps bool
	// Delivery and Ready are nil once the item is parked. Ready has capacity 1, and gets one value when
	// a wait ends.
	Delivery Activity
	Ready    chan struct{}
}

// Activity is what a queue needs to know about an item's delivery. Its methods must not block.
type Activity interface {
	// Tasks counts the delivery's unfinished sends and parts, whether they run or wait.
	Tasks() int
	// IsHalted reports whether the delivery's waits must end.
	IsHalted() bool
	// Content returns the size of the content. large means that it holds spool space or parts.
	Content() (size int64, large bool)
}

// Send identifies one message at one port.
type Send struct{ Message, Port string }

// AttemptsBySend carries the failed attempts of a parked item to its next delivery.
type AttemptsBySend map[Send]*ports.Attempts
