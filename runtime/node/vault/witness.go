package vault

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// A witness runs no endpoints, so it does not get the cluster's key. It borrows the secrets that it
// needs from a member, and keeps them in memory only: the cluster's own credentials, and the secrets
// of settings such as notify.

const (
	// borrowWithin limits the request to one member.
	borrowWithin = 3 * time.Second
	// borrowAgain is the interval between attempts to borrow secrets in advance.
	borrowAgain = 2 * time.Second
)

var errWitness = errors.New("this node is a witness and has no key for the cluster's secrets; run the command on a member")

// loans are the secrets that a witness has borrowed.
type loans struct {
	mu     sync.Mutex
	byName map[string]borrowed
}

// borrowed is a secret as of the ledger index at which it was set.
type borrowed struct {
	value   string
	changed uint64
}

func (v *Vault) isWitness() bool { return v.cfg.File.Node.Role == "witness" }

// witnessNeeds reports whether a secret is internal to the cluster or is used by a setting.
func (v *Vault) witnessNeeds(s *pb.State, name string) bool {
	return secrets.Own(name) || len(v.SettingUsers(s)[name]) > 0
}

// borrow returns a secret from memory, or else from the first member that responds.
func (v *Vault) borrow(ctx context.Context, name string) (string, error) {
	request := &peerpb.LendRequest{Node: v.cfg.Node, Name: name}
	var members []string
	needed := false
	v.cfg.Ledger.View(func(s *pb.State) {
		request.Changed, members, needed = s.GetVault().GetSecrets()[name].GetChanged(), holders(s), v.witnessNeeds(s, name)
	})
	if !needed {
		return "", errWitness
	}
	v.loans.mu.Lock()
	known, ok := v.loans.byName[name]
	v.loans.mu.Unlock()
	if ok && known.changed == request.GetChanged() {
		return known.value, nil
	}
	// The leader is the member most likely to be alive.
	if i := slices.Index(members, v.cfg.Ledger.Leader()); i > 0 {
		members[0], members[i] = members[i], members[0]
	}
	failures := []string{"a witness has to borrow secret " + name + " from a running member"}
	for _, member := range members {
		value, err := v.borrowFrom(ctx, member, request)
		if err == nil {
			v.loans.mu.Lock()
			defer v.loans.mu.Unlock()
			v.loans.byName[name] = borrowed{value, request.GetChanged()}
			return value, nil
		}
		failures = append(failures, member+": "+status.Convert(err).Message())
	}
	return "", errors.New(strings.Join(failures, "; "))
}

func (v *Vault) borrowFrom(ctx context.Context, member string, r *peerpb.LendRequest) (string, error) {
	conn, err := v.cfg.Nodes.Dial(member)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, borrowWithin)
	defer cancel()
	reply, err := peerpb.NewVaultClient(conn).Lend(ctx, r)
	if err != nil {
		return "", err
	}
	return v.cfg.Identity.Open(r.GetName(), reply.GetSealed())
}

// borrowAhead keeps the secrets that a witness needs in memory, until ctx is done. That lets it
// send a notification even when all members are down.
func (v *Vault) borrowAhead(ctx context.Context) {
	for {
		var names []string
		v.cfg.Ledger.View(func(s *pb.State) {
			used := v.SettingUsers(s)
			for name := range s.GetVault().GetSecrets() {
				if v.shareIn(s) == nil && (secrets.Own(name) || len(used[name]) > 0) {
					names = append(names, name)
				}
			}
		})
		for _, name := range names {
			if _, err := v.borrow(ctx, name); err != nil {
				v.cfg.Log.Debug("cannot borrow a secret yet; retrying", "error", err)
			}
		}
		v.loans.mu.Lock()
		for name := range v.loans.byName {
			if !slices.Contains(names, name) {
				delete(v.loans.byName, name)
			}
		}
		v.loans.mu.Unlock()
		if !pause.For(ctx, borrowAgain) {
			return
		}
	}
}

// SecretServer serves secrets to witnesses.
type SecretServer struct {
	peerpb.UnimplementedVaultServer

	Vault *Vault
}

// Lend implements peerpb.VaultServer.
func (srv SecretServer) Lend(ctx context.Context, r *peerpb.LendRequest) (*peerpb.LendReply, error) {
	v, recipient, needed := srv.Vault, "", false
	ctx, cancel := context.WithTimeout(ctx, replicaLag)
	defer cancel()
	err := v.cfg.Peers.Await(ctx, func() (current bool) {
		v.cfg.Ledger.View(func(s *pb.State) {
			recipient, needed = ledger.WitnessRecipient(s, r.GetNode()), v.witnessNeeds(s, r.GetName())
			current = s.GetVault().GetSecrets()[r.GetName()].GetChanged() >= r.GetChanged()
		})
		return current && recipient != "" && needed
	})
	if err != nil {
		return nil, status.Errorf(codes.FailedPrecondition, "%s is not a registered witness, or no cluster setting uses secret %s", r.GetNode(), r.GetName())
	}
	value, err := v.Open(r.GetName())
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	sealed, err := secrets.Seal(recipient, r.GetName(), value)
	return &peerpb.LendReply{Sealed: sealed}, err
}
