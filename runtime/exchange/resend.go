package exchange

import (
	"errors"
	"sync"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// resendPermit is an operator's decision to send a resumed message although it may have arrived
// before. It overrides in_doubt: suspend until a send through the port may have taken effect.
//
// Only the exchange that saw the resume has the permit. The ledger does not record sends, so a
// successor cannot tell whether it was used, and must treat the message as newly in doubt.
// A nil permit allows nothing.
type resendPermit struct {
	mu   sync.Mutex
	used map[string]bool // by port
}

// newResendPermit returns the permit for a fate that the replica shows as no longer suspended.
func newResendPermit(suspended, now *pb.Fate) *resendPermit {
	// Before ledger.VersionOfRecords the ledger does not count suspensions. If this owner has
	// suspended a resumed item again, a lagging replica may still be showing the earlier resume.
	if now.GetSuspensions() == 0 && suspended.GetSuspensions() > 0 && suspended.GetRecall() {
		return nil
	}
	return &resendPermit{used: map[string]bool{}}
}

func (p *resendPermit) allows(port string) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.used[port]
}

// noteSend uses up the permit for a port, unless err shows that the send had no effect.
func (p *resendPermit) noteSend(port string, policy PortPolicy, err error) {
	if p == nil || errors.As(err, new(*suspension)) {
		return
	}
	if err == nil || policy.afterFailure(err, errors.Is(err, ErrInterrupted), 0).mayHaveArrived {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.used[port] = true
	}
}

// suspendsInDoubt reports whether the message is suspended if the port cannot tell whether it has
// arrived.
func (d *delivery) suspendsInDoubt(port string, policy PortPolicy) bool {
	return policy.SuspendInDoubt && !d.resend.allows(port)
}
