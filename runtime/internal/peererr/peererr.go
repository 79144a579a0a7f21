// Package peererr describes a failed call to another node. A silent node and one that reports an
// error need different remedies, so messages must not confuse them.
package peererr

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Answered reports whether err is a node's answer, and not a failure to reach that node in time.
func Answered(err error) bool {
	s, fromCall := status.FromError(err)
	switch s.Code() {
	case codes.OK, codes.Unavailable, codes.DeadlineExceeded, codes.Canceled:
		return false
	}
	return fromCall
}

// Describe returns the words that follow the node's name in a message. err is nil for a node that
// was not asked because it is down.
func Describe(err error) string {
	if Answered(err) {
		return "answered with an error (" + status.Convert(err).Message() + ")"
	}
	return "is not responding"
}

// Verb is like [Describe], for a message that goes on to quote err.
func Verb(err error) string {
	if Answered(err) {
		return "answered with an error"
	}
	return "did not respond"
}
