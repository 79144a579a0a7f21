package api

import (
	"slices"
	"time"
)

// CAClients returns the names of the valid tokens whose users may need the new CA after
// [Admitter.RotateCredentials]: those of queue applications, and those of API clients.
func CAClients(tokens []Token) (queues, others []string) {
	for _, t := range tokens {
		switch {
		case t.Expires != nil && t.Expires.Before(time.Now()):
		case t.Role == RoleApplication:
			queues = append(queues, t.Name)
		case t.Role == RoleLimited, slices.Contains(Roles, t.Role):
			others = append(others, t.Name)
		}
	}
	return queues, others
}
