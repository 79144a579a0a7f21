package admission

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
)

// MakeJoinToken implements api.Admitter, together with the node's credentials.
func (a *Admission) MakeJoinToken(ctx context.Context, validFor time.Duration) (*api.JoinToken, error) {
	issuer, err := a.cfg.Credentials.AwaitAuthority(ctx)
	if err != nil {
		return nil, err
	}
	token := authority.NewToken(issuer.Pin())
	hash := sha256.Sum256([]byte(token.Secret))
	now := time.Now()
	t := &pb.Token{Role: ledger.RoleNode, Sha256: hash[:], MadeAtMs: now.UnixMilli(), ExpiresAtMs: now.Add(validFor).UnixMilli()}
	if err := a.setToken(ctx, &pb.SetToken{Name: "node-" + rand.Text()[:8], Token: t}); err != nil {
		return nil, err
	}
	return &api.JoinToken{Token: token.String(), Address: a.cfg.File.Listen.Cluster, Expires: now.Add(validFor).UTC().Truncate(time.Second)}, nil
}

const (
	// replicaLag bounds the wait until this replica has applied another node's commit.
	replicaLag = 2 * time.Second
	// joinsWithin bounds a request to join.
	joinsWithin = 20 * time.Second
	// maxJoinHeader bounds its header, in bytes.
	maxJoinHeader = 8 << 10
)

// JoinServer serves nodes that ask to be admitted.
func (a *Admission) JoinServer() *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+authority.JoinPath, a.serveJoin)
	return &http.Server{
		Handler: mux, ReadTimeout: joinsWithin, WriteTimeout: 2 * joinsWithin, MaxHeaderBytes: maxJoinHeader,
	}
}

func (a *Admission) serveJoin(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), joinsWithin)
	defer cancel()
	var q authority.JoinRequest
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, authority.MaxJoin)).Decode(&q)
	var admitted *authority.Admission
	if err == nil {
		admitted, err = a.admitNode(ctx, q)
	}
	if err != nil {
		a.cfg.Log.Warn("a node is not admitted", "from", r.RemoteAddr, "error", err)
		admitted = &authority.Admission{Error: err.Error()}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(admitted)
}

// errToken hides the exact reason from a client that guesses tokens.
var errToken = errors.New("the token was used already, has expired, or is none of this cluster: make another with `fairlead cluster token`")

// admitNode uses up the token, and issues a certificate.
func (a *Admission) admitNode(ctx context.Context, q authority.JoinRequest) (*authority.Admission, error) {
	name := a.awaitJoinToken(ctx, q.Token)
	if name == "" {
		return nil, errToken
	}
	request, err := authority.ParseRequest([]byte(q.Certificate))
	if err != nil {
		return nil, err
	}
	if !config.ValidName(request.Node) {
		return nil, fmt.Errorf("%q cannot be a node's name: give another with --node", request.Node)
	}
	if m, ok := a.cfg.Membership.Member(request.Node); ok && m.State == membership.Alive {
		return nil, fmt.Errorf("there is a node %s already: give another name with --node", request.Node)
	}
	issuer, err := a.cfg.Credentials.AwaitAuthority(ctx)
	if err != nil {
		return nil, err
	}
	use := &pb.SetToken{Name: name, Admits: request.Node}
	err = a.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetToken{SetToken: use}, By: request.Node})
	if errors.Is(err, ledger.ErrUnknown) || errors.Is(err, ledger.ErrIllegal) {
		return nil, errToken
	}
	if err != nil {
		return nil, fmt.Errorf("the admission is not committed: %w", err)
	}
	cert, err := issuer.Sign(request, a.issueTime(request.Node))
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(a.cfg.File.TLS.CA)
	if err != nil {
		return nil, err
	}
	a.cfg.Log.Info("a node is admitted", "node", request.Node, "token", name)
	return &authority.Admission{
		Cluster: a.cfg.File.Cluster.Name, Profile: a.cfg.Profile(), Certificate: string(cert), CA: string(ca),
		GossipKey: base64.StdEncoding.EncodeToString(a.GossipKey()), Join: a.gossipAddresses(),
		ConfineCommands: a.cfg.File.Secrets.ConfineCommands,
	}, nil
}

// GossipKey returns the key that encrypts gossip now; nil: gossip is not encrypted.
func (a *Admission) GossipKey() []byte {
	if keys := a.cfg.Membership.Keys(); len(keys) > 0 {
		return keys[0]
	}
	return nil
}

// awaitJoinToken returns the name of a token for nodes, or "" if there is none with the secret.
// The token may have been made on another node a moment ago.
func (a *Admission) awaitJoinToken(ctx context.Context, secret string) string {
	ctx, cancel := context.WithTimeout(ctx, replicaLag)
	defer cancel()
	name := ""
	_ = a.cfg.Peers.Await(ctx, func() bool {
		if t := a.TokenOf(secret); t != nil && t.Role == ledger.RoleNode {
			name = t.Name
		}
		return name != ""
	}) // without a name there is no such token
	return name
}

// issueTime is now, or later if an earlier certificate of the node was revoked by a clock that is
// ahead.
func (a *Admission) issueTime(node string) time.Time {
	at := time.Now()
	a.cfg.Ledger.View(func(s *pb.State) {
		if revoked := time.UnixMilli(s.GetRevokedMs()[node]); !at.After(revoked.Add(time.Second)) {
			at = revoked.Add(2 * time.Second) // certificates have whole seconds
		}
	})
	return at
}

// gossipAddresses returns the gossip addresses of this node and all live ones.
func (a *Admission) gossipAddresses() []string {
	addresses := []string{a.cfg.File.Listen.Gossip}
	for _, m := range a.cfg.Membership.Members() {
		if m.Name != a.cfg.File.Node.Name && m.State == membership.Alive {
			addresses = append(addresses, m.Address)
		}
	}
	return addresses
}
