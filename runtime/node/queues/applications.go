package queues

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// defaultClientPort follows the default port of queue_server.listen.
const defaultClientPort = 7950

// clientAddress returns queue_server.client_listen or its default, the port after queue_server.listen.
func clientAddress(s config.QueueServerSection) string {
	if s.ClientListen != "" {
		return s.ClientListen
	}
	host, text, _ := net.SplitHostPort(s.Listen) // checked with the node file
	port := defaultClientPort
	if n, err := strconv.Atoi(text); err == nil && n != 0 {
		port = n + 1
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// validTokens returns the applications' tokens that have not expired, sorted by name.
func (q *Queues) validTokens() (valid []queueserver.Token) {
	now := time.Now().UnixMilli()
	q.cfg.Ledger.View(func(s *pb.State) {
		for _, name := range slices.Sorted(maps.Keys(s.GetTokens())) {
			t := s.GetTokens()[name]
			if t.GetRole() == api.RoleApplication && (t.GetExpiresAtMs() == 0 || now < t.GetExpiresAtMs()) {
				valid = append(valid, queueserver.Token{Name: name, SHA256: t.GetSha256(), Queues: t.GetQueues()})
			}
		}
	})
	return valid
}

// admittedTokens returns the tokens for the client port. There are none until the ledger has this
// node's registration: before that, the replica may still contain tokens that were removed.
func (q *Queues) admittedTokens() []queueserver.Token {
	if !q.caughtUp.Load() {
		self, _ := q.cfg.Membership.Member(q.cfg.File.Node.Name)
		q.cfg.Ledger.View(func(s *pb.State) { q.caughtUp.Store(s.GetSessions()[self.Incarnation] != nil) })
	}
	if !q.caughtUp.Load() {
		return nil
	}
	return q.validTokens()
}
