package sdk

// Begun returns the number of requests between Begin and their end.
func (i *Intake) Begun() int {
	g := i.run.Load()
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	return g.begun
}
