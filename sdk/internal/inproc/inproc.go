// Package inproc lets sdk/adaptertest serve an adapter inside a test process, where the SDK must
// not call os.Exit. It is not part of the SDK's public API.
package inproc

import (
	"context"
	"log/slog"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Options replace the process-wide facilities that the SDK normally uses.
type Options struct {
	// Exit is called in place of os.Exit. The session is canceled right after it returns.
	Exit func(code int)
	Log  *slog.Logger
	// Started, if set, gets the session's context, which carries its lease.
	Started func(session context.Context)
	// Unfinished, if set, is called when the SDK gives up waiting for the adapter after a session.
	Unfinished func(limit time.Duration)
}

// NewServer is set by package sdk. adapter must be an sdk.Adapter. Each server represents one
// process, so Run can be called only once.
var NewServer func(adapter any, o Options) (adapterpb.AdapterServer, error)
