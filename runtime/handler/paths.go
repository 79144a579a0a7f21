package handler

// LocalPaths returns the names of the properties that hold a path on the node, for receive locations
// or for send ports.
func (b Binary) LocalPaths(receive bool) (names []string) {
	side := b.Send
	if receive {
		side = b.Receive
	}
	if side == nil {
		return nil
	}
	for _, p := range side.properties() {
		if p.localPath {
			names = append(names, p.name)
		}
	}
	return names
}
