package planning

import pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"

// HostStopped reports whether an operator has stopped a host.
func HostStopped(s *pb.State, host string) bool { return s.GetHosts()[host].GetStopped() }

// EndpointStopped reports whether an operator has stopped a receive location (if receive is
// true) or a send port.
func EndpointStopped(s *pb.State, name string, receive bool) bool {
	if receive {
		return s.GetStoppedLocations()[name] != 0
	}
	return s.GetStoppedPorts()[name] != 0
}
