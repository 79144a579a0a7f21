package queues

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/testkit/openapitest"
)

// checkQueueRoutes checks every queue route against the OpenAPI document. runtime/node checks the
// other routes.
func (s *site) checkQueueRoutes() {
	s.t.Helper()
	c := openapitest.NewClient(s.t, s.via.Socket())
	c.Must("POST /v1/tokens/shop", `{"role": "application", "queues": ["scratch"]}`) // put only creates a queue that is used
	c.Must("POST /v1/queues/scratch/put", `{"id": "empty", "headers": {"a": "b"}, "data": ""}`)
	for _, path := range []string{"status", "configuration", "tokens", "queues", "queues/scratch", "queues/scratch/messages?from=1&limit=5", "queues/scratch/messages/1"} {
		c.Must("GET /v1/"+path, "")
	}
	c.Must("POST /v1/tokens/shop/remove", "{}")
	c.Must("POST /v1/queues/scratch/purge", `{"last_sequence": 1}`)
	c.Must("POST /v1/queues/scratch/delete", `{"last_sequence": 1}`)
	for _, route := range c.Remaining() {
		if strings.Contains(route, " /v1/queues") {
			s.t.Errorf("%s never succeeded, so its response was not checked: add a request for it to checkQueueRoutes", route)
		}
	}
}
