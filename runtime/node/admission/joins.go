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

// MakeJoinToken implements part of api.Admitter. The node's credentials implement the rest.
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
	listen := a.cfg.File.Listen
	return &api.JoinToken{Token: token.String(), Address: listen.Advertised(listen.Cluster), Expires: now.Add(validFor).UTC().Truncate(time.Second)}, nil
}

const (
	// replicaLag is how long to wait for this replica to apply another node's commit.
	replicaLag = 2 * time.Second
	// joinsWithin is the timeout for a join request.
	joinsWithin = 20 * time.Second
	// maxJoinHeader is the maximum size of its header, in bytes.
	maxJoinHeader = 8 << 10
)

// JoinServer returns the server for join requests.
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
		a.cfg.Log.Warn("join request rejected", "from", r.RemoteAddr, "error", err)
		admitted = &authority.Admission{Error: err.Error()}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(admitted)
}

// errToken hides the exact reason from a client that guesses tokens.
var errToken = errors.New("the join token is already used, has expired, or belongs to another cluster: create a new one with `fairlead cluster token create`")

// admitNode consumes the token and issues a certificate.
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
		return nil, fmt.Errorf("%q is not a valid node name: choose another with --node", request.Node)
	}
	if a.isRunning(request.Node) {
		return nil, fmt.Errorf("a node named %s already exists: choose another name with --node, or stop that node and wait until the cluster has noticed", request.Node)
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
		return nil, fmt.Errorf("commit the join: %w", err)
	}
	cert, err := issuer.Sign(request, a.issueTime(request.Node))
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(a.cfg.File.TLS.CA)
	if err != nil {
		return nil, err
	}
	a.cfg.Log.Info("node admitted to the cluster", "node", request.Node, "token", name)
	return &authority.Admission{
		Cluster: a.cfg.File.Cluster.Name, Profile: a.cfg.Profile(), Certificate: string(cert), CA: string(ca),
		GossipKey: base64.StdEncoding.EncodeToString(a.GossipKey()), Join: a.gossipAddresses(),
		ConfineCommands: a.cfg.File.Secrets.ConfineCommands,
	}, nil
}

// GossipKey returns the current gossip encryption key, or nil if gossip is not encrypted.
func (a *Admission) GossipKey() []byte {
	if keys := a.cfg.Membership.Keys(); len(keys) > 0 {
		return keys[0]
	}
	return nil
}

// awaitJoinToken returns the name of the join token with the given secret, or "" if there is
// none. It waits briefly, because the token may just have been created on another node.
func (a *Admission) awaitJoinToken(ctx context.Context, secret string) string {
	ctx, cancel := context.WithTimeout(ctx, replicaLag)
	defer cancel()
	name := ""
	_ = a.cfg.Peers.Await(ctx, func() bool {
		if t := a.TokenOf(secret); t != nil && t.Role == ledger.RoleNode {
			name = t.Name
		}
		return name != ""
	}) // on timeout, name stays empty
	return name
}

// issueTime returns the current time, or a later one if the node's previous certificate was
// revoked by a node whose clock is ahead.
func (a *Admission) issueTime(node string) time.Time {
	at := time.Now()
	a.cfg.Ledger.View(func(s *pb.State) {
		if revoked := time.UnixMilli(s.GetRevokedMs()[node]); !at.After(revoked.Add(time.Second)) {
			at = revoked.Add(2 * time.Second) // certificate times have one-second resolution
		}
	})
	return at
}

// gossipAddresses returns the gossip addresses of this node and all other live nodes.
func (a *Admission) gossipAddresses() []string {
	listen := a.cfg.File.Listen
	addresses := []string{listen.Advertised(listen.Gossip)}
	for _, m := range a.cfg.Membership.Members() {
		if m.Name != a.cfg.File.Node.Name && m.State == membership.Alive {
			addresses = append(addresses, m.Address)
		}
	}
	return addresses
}
