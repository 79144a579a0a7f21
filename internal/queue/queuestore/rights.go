package queuestore

import (
	"fmt"
	"strings"
)

// MaxGrants is the maximum number of queues per token.
const MaxGrants = 32

// Right is what an application may do with a queue.
type Right struct{ Put, Get bool }

// ParseRights reads a token's grants, each QUEUE, QUEUE:put or QUEUE:get, into rights by queue.
func ParseRights(grants []string) (map[string]Right, error) {
	if len(grants) > MaxGrants {
		return nil, fmt.Errorf("%d queues: a token can have at most %d", len(grants), MaxGrants)
	}
	rights := map[string]Right{}
	for _, grant := range grants {
		name, only, limited := strings.Cut(grant, ":")
		if err := CheckName(name); err != nil {
			return nil, err
		}
		if limited && only != "put" && only != "get" {
			return nil, fmt.Errorf("invalid queue right %q: use %s, %[2]s:put or %[2]s:get", grant, name)
		}
		rights[name] = Right{Put: rights[name].Put || only != "get", Get: rights[name].Get || only != "put"}
	}
	return rights, nil
}
