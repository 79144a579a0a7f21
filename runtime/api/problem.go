package api

import "fmt"

// typeUnspecified is the type of a problem whose status says everything.
const typeUnspecified = "about:blank"

func problem(kind, title string, status int, format string, args []any) *Problem {
	return &Problem{Type: kind, Title: title, Status: status, Detail: fmt.Sprintf(format, args...)}
}
