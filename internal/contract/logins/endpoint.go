package logins

import "context"

// endpoint is the receive location or send port that wants to log in.
type endpoint struct {
	name    string
	receive bool
}

type endpointKey struct{}

// WithEndpoint names the endpoint whose logins use the returned context.
func WithEndpoint(ctx context.Context, name string, receive bool) context.Context {
	return context.WithValue(ctx, endpointKey{}, endpoint{name, receive})
}

func endpointOf(ctx context.Context) endpoint {
	e, _ := ctx.Value(endpointKey{}).(endpoint)
	return e
}

func (e endpoint) remedy() string {
	switch {
	case e.name == "":
		return "change the secret"
	case e.receive:
		return "change the secret or run `fairlead location start " + e.name + "`"
	}
	return "change the secret or run `fairlead port start " + e.name + "`"
}
