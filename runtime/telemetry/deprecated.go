package telemetry

import "github.com/fairlead-io/fairlead/runtime/api"

// LocationSample describes a receive location that runs on this node.
//
// Deprecated: Use [api.LocationStatus].
type LocationSample = api.LocationStatus

// PortSample describes a send port that runs on this node.
//
// Deprecated: Use [api.PortStatus].
type PortSample = api.PortStatus
