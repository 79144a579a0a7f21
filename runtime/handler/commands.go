package handler

// Commands returns the names of the endpoint properties that the adapter's schema marks as
// command lines.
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
