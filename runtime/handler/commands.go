package handler

// Commands returns the properties of an endpoint that the adapter's schema marks as a program with
// its arguments.
func (b Binary) Commands(receive bool) (names []string) {
	side := b.Send
	if receive {
		side = b.Receive
	}
	if side == nil {
		return nil
	}
	for _, p := range side.properties() {
		if p.command {
			names = append(names, p.name)
		}
	}
	return names
}
