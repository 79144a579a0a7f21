package transport

import (
	"errors"
	"net"
	"strings"
	"time"
)

// RefusedBy returns why the node at the address refused this node's certificate when this node
// last connected there; nil: it did not.
func (t *Transport) RefusedBy(address string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.refusedBy[address]
}

// onFirstRead returns what learns from the first answer on a connection to the address whether this
// node's certificate is refused: in TLS 1.3 a client has connected before the server examines it.
func (t *Transport) onFirstRead(address string) func(error) {
	return func(err error) {
		refusal := refusalIn(err)
		if err != nil && refusal == nil {
			return // the connection broke
		}
		t.mu.Lock()
		storeRefusal(&t.refusedBy, address, refusal)
		t.mu.Unlock()
		if refusal == nil || t.ctx.Err() != nil {
			return
		}
		if others, due := t.refused.Allow(address+refusal.Error(), refusalEvery, time.Now()); due {
			t.log.Warn("cluster port: another node refuses this node's certificate",
				"address", address, "error", refusal, "remedy", ownCertificateRemedy, "alike_before", others)
		}
	}
}

const ownCertificateRemedy = "if this node was removed from the cluster, `fairlead cluster token` on another node admits it again"

// refusalIn returns the other side's alert about this node's certificate, or nil.
func refusalIn(err error) error {
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "remote error" && strings.Contains(op.Err.Error(), "certificate") {
		return op.Err
	}
	return nil
}

// maxRefusing bounds the nodes that are remembered for refused certificates.
const maxRefusing = 1000

// storeRefusal stores why a certificate is refused, by address; nil: it is not.
func storeRefusal(refusals *map[string]error, address string, why error) {
	if why == nil {
		delete(*refusals, address)
		return
	}
	if *refusals == nil || len(*refusals) >= maxRefusing {
		*refusals = map[string]error{}
	}
	(*refusals)[address] = why
}
