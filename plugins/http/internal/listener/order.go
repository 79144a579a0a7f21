package listener

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"

	"github.com/fairlead-io/fairlead/sdk"
)

// recordProperty carries a request's record through a queue.
const recordProperty = "http.record"

// feed names the caller, because an address would change with the load balancer.
func (in *incoming) feed() string { return "caller " + in.caller }

// setOrder names the requests that a request must not overtake. A POST has no record, because it replaces
// no other.
func (l *location) setOrder(request *sdk.Request, in *incoming) {
	if l.p.CallerOrder {
		request.Feed = in.feed()
	}
	switch in.Method {
	case http.MethodPut, http.MethodPatch, http.MethodDelete:
		setRecord(request)
	}
}

// setRecord makes a request a version of the resource or file that its caller has addressed. The name
// is a hash, because a path or query can contain credentials for other systems.
func setRecord(request *sdk.Request) {
	c := request.Context
	identity := fmt.Sprintf("%q %q %q %q", c["http.caller"], c["http.path"], c["http.query"], c["http.name"])
	hash := sha256.Sum256([]byte(identity))
	request.Record = hex.EncodeToString(hash[:16])
	c[recordProperty] = request.Record
}
