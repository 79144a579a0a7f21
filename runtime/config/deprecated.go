package config

// IsExceptInFlight is like [Deployment.Is], but ignores max_in_flight.
//
// Deprecated: Use [Deployment.IsAsWritten], which ignores only its defaults.
func (d *Deployment) IsExceptInFlight(encoded []byte) bool {
	stored, err := DecodeDeployment(encoded)
	if err != nil {
		return false
	}
	for name, l := range stored.ReceiveLocations {
		l.MaxInFlight = d.ReceiveLocations[name].MaxInFlight
		stored.ReceiveLocations[name] = l
	}
	for name, p := range stored.SendPorts {
		p.MaxInFlight = d.SendPorts[name].MaxInFlight
		stored.SendPorts[name] = p
	}
	return d.equals(stored)
}
