package sdk

import adapterpb "github.com/fairlead-io/fairlead/sdk/proto"

// DeployedListener holds the properties "listen" and "path" of a location; see [Listens]. Path is
// empty if the location does not set it.
//
// Deprecated: For Fairlead's own use.
type DeployedListener struct{ Listen, Path string }

// DeployedListeners returns the host's locations of this adapter, including those that are disabled
// or not open. Their requests must not go to another location on the same address. The result
// follows the current deployment, and must not be modified.
//
// Deprecated: For Fairlead's own use.
func (e Env) DeployedListeners() []DeployedListener {
	if e.listeners == nil {
		return nil
	}
	return *e.listeners.Load()
}

func (s *session) setListeners(m *adapterpb.Listeners) {
	var all []DeployedListener
	for _, l := range m.GetDeployed() {
		all = append(all, DeployedListener{Listen: l.GetListen(), Path: l.GetPath()})
	}
	s.listeners.Store(&all)
}
