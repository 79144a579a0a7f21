package node

import "github.com/fairlead-io/fairlead/runtime/node/settings"

// Profile holds the timeouts that depend on the network between the nodes.
//
// Deprecated: Use [settings.Profile].
type Profile = settings.Profile
