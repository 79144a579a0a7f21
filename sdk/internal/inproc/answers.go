package inproc

import (
	"context"
	"sync"
)

// interceptors maps the context of a session to its function.
var interceptors sync.Map

// InterceptAnswers passes each *sdk.Answer of a session to f, before the listener gets it.
func InterceptAnswers(session context.Context, f func(answer any)) {
	interceptors.Store(session, f)
	context.AfterFunc(session, func() { interceptors.Delete(session) })
}

// Answering calls the session's interceptor, if it has one.
func Answering(session context.Context, answer any) {
	if f, ok := interceptors.Load(session); ok {
		f.(func(any))(answer)
	}
}
