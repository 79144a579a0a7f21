package tracking

// Passes describes the passes that owners have made over the parts of a split message.
type Passes struct {
	// Interrupted means that a pass began although the one before it has no end, usually after a crash.
	Interrupted bool
	// Ended means that the latest pass has an end. It has left Untried parts.
	Ended   bool
	Untried int
}

// PassesOf reads the passes from a message's steps, which are sorted by time.
func PassesOf(steps []Entry) Passes {
	var p Passes
	for i := range steps {
		switch e := &steps[i]; {
		case e.Kind == TakenAgain && !p.Ended:
			p.Interrupted = true
		case e.Kind == Received:
			p.Ended = false
			p.Untried = 0
		case e.Kind == Finished && e.Decision != nil && e.Decision.End == "":
			p.Ended = true
			p.Untried = e.Decision.Untried
		case e.Kind == Suspended:
			p.Ended = true
		}
	}
	return p
}
