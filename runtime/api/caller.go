package api

import (
	"context"
	"net"
	"os/user"
	"strconv"
)

type callerKey struct{}

// withCaller adds the user or the address of the client to a connection's context.
func withCaller(ctx context.Context, conn net.Conn) context.Context {
	if c, ok := conn.(*net.UnixConn); ok {
		if uid, ok := peerUID(c); ok {
			return WithCaller(ctx, userName(uid))
		}
		return ctx
	}
	host, _, err := net.SplitHostPort(conn.RemoteAddr().String())
	if err != nil {
		return ctx
	}
	return WithCaller(ctx, host)
}

// WithCaller returns a context that identifies the caller, such as a local user or an address.
func WithCaller(ctx context.Context, who string) context.Context {
	return context.WithValue(ctx, callerKey{}, who)
}

// Caller returns the caller stored in ctx, or an empty string.
func Caller(ctx context.Context) string {
	who, _ := ctx.Value(callerKey{}).(string)
	return who
}

func userName(uid uint32) string {
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil && u.Username != "" {
		return u.Username
	}
	return "user " + id
}
