// Package vault manages the cluster's secrets. It encrypts them for the ledger, decrypts them on
// members, and shares the cluster's key with members that do not have it.
package vault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// Config configures a node's Vault.
type Config struct {
	File *config.Node
	// Node is this node's name. Identity decrypts its share of the cluster's key.
	Node     string
	Identity *secrets.Identity
	Ledger   *ledger.Ledger
	Deployed *deployed.Cache
	Peers    *peers.Peers
	// Nodes connects a witness to the members.
	Nodes Dialer
	Log   *slog.Logger
}

// Dialer connects to another node by name.
type Dialer interface {
	Dial(node string) (grpc.ClientConnInterface, error)
}

// Vault decrypts the cluster's secrets with a node's identity. Safe for concurrent use.
type Vault struct {
	cfg   Config
	loans *loans // only a witness has any

	retained retainedSecrets

	// storageMu keeps concurrent requests from each creating a storage key.
	storageMu sync.Mutex

	mu  sync.Mutex
	key *secrets.Key // cached; nil until first decrypted
}

// New returns a Vault.
func New(cfg Config) *Vault { return &Vault{cfg: cfg, loans: &loans{byName: map[string]borrowed{}}} }

// Key returns the cluster's key, or nil if there are no secrets yet.
func (v *Vault) Key() (*secrets.Key, error) {
	var recipient string
	var share []byte
	v.cfg.Ledger.View(func(s *pb.State) { recipient, share = s.GetVault().GetRecipient(), v.shareIn(s) })
	if recipient == "" {
		return nil, nil //nolint:nilnil // documented above
	}
	return v.keyOf(recipient, share)
}

// shareWithin is the timeout for committing shares.
const shareWithin = 5 * time.Second

// errNoShare means that the node is still waiting for the cluster's key.
var errNoShare = errors.New("this node cannot decrypt the cluster's secrets yet: it gets the key within seconds once a member that has it is running")

// Open returns a secret's value.
func (v *Vault) Open(name string) (string, error) {
	var recipient string
	var share, sealed []byte
	v.cfg.Ledger.View(func(s *pb.State) {
		recipient = s.GetVault().GetRecipient()
		share = v.shareIn(s)
		sealed = s.GetVault().GetSecrets()[name].GetSealed()
	})
	if len(sealed) == 0 {
		return "", fmt.Errorf("the cluster has no secret %s; create it with `fairlead secret set %s`", name, name)
	}
	if share == nil && v.isWitness() {
		return v.borrow(context.Background(), name)
	}
	key, err := v.keyOf(recipient, share)
	if err != nil {
		return "", err
	}
	return key.Open(name, sealed)
}

// shareIn returns the cluster's key as encrypted for this node's identity; nil if there is no
// such copy.
func (v *Vault) shareIn(s *pb.State) []byte {
	if share := s.GetVault().GetShares()[v.cfg.Node]; share.GetRecipient() == v.cfg.Identity.Recipient() {
		return share.GetKey()
	}
	return nil
}

// keyOf returns the cached key, or decrypts it from the share.
func (v *Vault) keyOf(recipient string, share []byte) (*secrets.Key, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.key != nil && v.key.Recipient() == recipient {
		return v.key, nil
	}
	if share == nil && v.isWitness() {
		return nil, errWitness
	}
	if share == nil {
		return nil, errNoShare
	}
	key, err := v.cfg.Identity.OpenKey(share)
	if err != nil {
		return nil, err
	}
	if key.Recipient() != recipient {
		return nil, errors.New("this node's share does not match the cluster's key; run `fairlead secret rotate-key` on another node to fix it")
	}
	v.key = key
	return key, nil
}

// sharePause staggers the nodes' attempts to share the key, since one commit is enough.
const sharePause = time.Second

// Run shares the cluster's key with members that do not have it, until ctx is done.
func (v *Vault) Run(ctx context.Context) {
	if v.isWitness() {
		var borrower sync.WaitGroup
		defer borrower.Wait()
		borrower.Go(func() { v.borrowAhead(ctx) })
	}
	changes, stop := v.cfg.Ledger.Changes()
	defer stop()
	var event uint64
	for {
		var now uint64
		var missing map[string]string
		turn := 0
		v.cfg.Ledger.View(func(s *pb.State) {
			if now = ledger.LastEvent(s); now == event {
				return
			}
			if missing = ledger.WithoutShare(s); len(missing) > 0 {
				turn = slices.Index(holders(s), v.cfg.Node)
			}
		})
		if now != event && len(missing) > 0 && turn >= 0 {
			if !pause.For(ctx, time.Duration(turn)*sharePause) {
				return
			}
			if err := v.shareWith(ctx, missing); err != nil && ctx.Err() == nil {
				v.cfg.Log.Debug("cannot share the cluster's key yet; retrying", "with", slices.Sorted(maps.Keys(missing)), "error", err)
				if !pause.For(ctx, sharePause) {
					return
				}
				continue // retry without waiting for a ledger change
			}
		}
		event = now
		select {
		case <-ctx.Done():
			return
		case <-changes:
		}
	}
}

// holders returns the live nodes that can decrypt the secrets, in the order in which they
// share the key.
func holders(s *pb.State) (names []string) {
	members := ledger.Recipients(s)
	for name, share := range s.GetVault().GetShares() {
		// A witness may have the key from an earlier version, and may be the last node with it.
		if share.GetRecipient() == cmp.Or(members[name], ledger.WitnessRecipient(s, name)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// shareWith encrypts the key to the given nodes' public keys, and commits the shares.
func (v *Vault) shareWith(ctx context.Context, recipients map[string]string) error {
	var recipient string
	var share []byte
	v.cfg.Ledger.View(func(s *pb.State) { recipient, share = s.GetVault().GetRecipient(), v.shareIn(s) })
	key, err := v.keyOf(recipient, share)
	if err != nil {
		return err
	}
	shares, err := sharesOf(key, recipients)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, shareWithin)
	defer cancel()
	err = v.cfg.Peers.Propose(ctx, &pb.Command{Kind: &pb.Command_ShareKey{ShareKey: &pb.ShareKey{Recipient: recipient, Shares: shares}}})
	if errors.Is(err, ledger.ErrStale) {
		return nil // another node was faster, or the key has changed
	}
	return err
}

func sharesOf(key *secrets.Key, recipients map[string]string) (map[string]*pb.Share, error) {
	shares := map[string]*pb.Share{}
	for node, recipient := range recipients {
		sealed, err := key.ShareWith(recipient)
		if err != nil {
			return nil, fmt.Errorf("share the cluster's key with %s: %w", node, err)
		}
		shares[node] = &pb.Share{Recipient: recipient, Key: sealed}
	}
	return shares, nil
}

// EachChange calls do after every change to the secrets, until ctx is done.
func (v *Vault) EachChange(ctx context.Context, do func()) {
	changes, stop := v.cfg.Ledger.Changes()
	defer stop()
	known := uint64(0)
	for first := true; ; first = false {
		now := known
		v.cfg.Ledger.View(func(s *pb.State) { now = s.GetVault().GetChanged() })
		if now != known && !first {
			do()
		}
		known = now
		select {
		case <-ctx.Done():
			return
		case <-changes:
		}
	}
}
