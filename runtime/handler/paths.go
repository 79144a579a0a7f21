package handler

// LocalPaths returns the names of the properties that hold a path on the node, for receive locations
// or for send ports.
func (b Binary) LocalPaths(receive bool) (names []string) {
	for _, p := range b.propertiesOf(receive) {
		if p.localPath {
			names = append(names, p.name)
		}
	}
	return names
}

// Directory returns the path on the node that an endpoint works in, or "". Only a required property
// counts: an optional one, such as a certificate, is not where the messages are.
func (b Binary) Directory(receive bool, properties map[string]any) string {
	for _, p := range b.propertiesOf(receive) {
		if p.localPath && p.required {
			dir, _ := properties[p.name].(string)
			return dir
		}
	}
	return ""
}

func (b Binary) propertiesOf(receive bool) schemaProperties {
	side := b.Send
	if receive {
		side = b.Receive
	}
	if side == nil {
		return nil
	}
	return side.properties()
}
