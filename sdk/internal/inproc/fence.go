package inproc

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
)

// A Fence assigns the connections to one server to a session. It stands in for the lease of a real
// process, which sdk.Guard uses whatever the context, because a test process has many sessions.
type Fence struct {
	Address string
	Session context.Context
	// Used is set once a connection to Address is guarded.
	Used atomic.Bool
}

// fences is the set of active fences.
var fences sync.Map

// Activate applies the fence until the returned function is called.
func (f *Fence) Activate() (deactivate func()) {
	fences.Store(f, nil)
	return func() { fences.Delete(f) }
}

// Guarding records that a connection is being guarded. It returns the context of the connection's
// session, or an empty one.
func Guarding(c net.Conn) context.Context {
	for key := range fences.Range {
		f := key.(*Fence)
		if remote := c.RemoteAddr(); remote != nil && remote.String() == f.Address {
			f.Used.Store(true)
			return f.Session
		}
	}
	return context.Background()
}
