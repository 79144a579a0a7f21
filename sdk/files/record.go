package files

import (
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// record is what this process knows about one unfinished delivery, or about a batch's marker. Losing
// it is as safe as a restart: the port then has to ask the server.
type record struct {
	history
	// attemptedAt is the end of the last attempt. An older listing may lack its files.
	attemptedAt time.Time
	// leftovers means that earlier attempts may have left temporary files. Finding those takes a
	// listing, which other deliveries skip.
	leftovers bool
	// clean means that Publish has left no file behind, so Release needs no request.
	clean bool
	// marker is the marker that this process created at markedAt and has not tried to remove.
	marker   string
	markedAt time.Time
}

// history describes the attempts since the message was last staged. It lets a probe answer after
// failures that left no trace on the server.
type history struct {
	attempts int
	// open means that some attempt may have delivered the message.
	open bool
	// absent means that every attempt was made here and has failed before the message could arrive.
	absent bool
	// isolated means that the server refused the last attempt because of the message's path.
	isolated bool
}

// begin records the start of an attempt.
func (r *record) begin(redelivered bool) {
	if r.attempts == 0 {
		r.open = redelivered
	}
	r.attempts++
	r.absent = false
}

// end records the result of an attempt. Any doubt from an earlier attempt outlasts a failure.
func (r *record) end(err error) {
	r.attemptedAt = time.Now()
	if err == nil {
		r.history = history{}
		return
	}
	if evicted := r.attempts == 0; evicted || isInDoubt(err) {
		r.open = true
	}
	r.attempts = max(r.attempts, 1)
	r.absent = !r.open
	r.isolated = sdk.IsNotSent(err) && isRefusal(err)
}

// hasMarker reports whether this process created the marker less than maxAge ago.
func (r record) hasMarker(marker string, maxAge time.Duration) bool {
	return r.marker == marker && time.Since(r.markedAt) < maxAge
}

// note changes a delivery's record.
func (p *port) note(id string, change func(*record)) {
	if evicted := p.records.update(id, change); evicted {
		p.listings.outdated.Store(p.listings.started.Load()) // they may lack the evicted delivery's files
	}
}

func (p *port) hasLeftovers(id string) bool { return p.records.get(id).leftovers }

func (p *port) setLeftovers(id string, left bool) {
	p.note(id, func(r *record) { r.leftovers = left })
}

// disownMarker must precede the removal of a marker, which would otherwise look like a consumer's.
func (p *port) disownMarker(id string) { p.note(id, func(r *record) { r.marker = "" }) }

// inDoubtError marks an error after which the message may have arrived. Any other send error
// means that it did not.
type inDoubtError struct{ err error }

func (d *inDoubtError) Error() string { return d.err.Error() }
func (d *inDoubtError) Unwrap() error { return d.err }

func inDoubt(err error) error {
	if err == nil {
		return nil
	}
	return &inDoubtError{err}
}

func isInDoubt(err error) bool {
	var d *inDoubtError
	return errors.As(err, &d)
}
