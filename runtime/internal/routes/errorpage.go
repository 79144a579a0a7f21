package routes

import (
	"context"
	"net/http"
)

// ErrorPage is the key, among the console's pages, of the page that a browser gets instead of an
// error of the API. It is also shown to users who are not signed in.
const ErrorPage = "GET /error"

// Failure is the content of an error page.
type Failure struct {
	Status int
	Text   string
}

type failureKey struct{}

// WithFailure returns the context of a request for [ErrorPage].
func WithFailure(ctx context.Context, f Failure) context.Context {
	return context.WithValue(ctx, failureKey{}, f)
}

// FailureFrom returns the failure that [WithFailure] has added. Without one, the page is not found.
func FailureFrom(ctx context.Context) Failure {
	if f, ok := ctx.Value(failureKey{}).(Failure); ok {
		return f
	}
	return Failure{Status: http.StatusNotFound}
}
