package vault_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/vault"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const password = "correct horse battery"

// cluster is a set of vaults that share one in-memory ledger. Its time is simulated.
type cluster struct {
	t      *testing.T
	ledger *ledger.Ledger
	nodes  map[string]*node
	// beforeProposal runs once, before the next proposal reaches the ledger. An error drops the proposal.
	beforeProposal func() error
}

type node struct {
	*vault.Vault
	cfg vault.Config
}

// withCluster runs a test with one member, a, and one secret, ftp.
func withCluster(t *testing.T, test func(t *testing.T, c *cluster, a *node)) {
	race.Synctest(t, func(t *testing.T) {
		c := &cluster{t: t, ledger: openLedger(t), nodes: map[string]*node{}}
		c.apply(&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: ledger.MachineVersion}}})
		a := c.join("a", "member")
		check(t, a.SetSecret(t.Context(), "ftp", password))
		test(t, c, a)
	})
}

func openLedger(t *testing.T) *ledger.Ledger {
	store := raft.NewInmemStore()
	address, transport := raft.NewInmemTransport("leader")
	l, err := ledger.Open(ledger.Config{
		Node: "leader", Logs: store, Votes: store, Snapshots: raft.NewInmemSnapshotStore(), Transport: transport,
		Timing: ledger.Timing{Heartbeat: time.Second, Election: time.Second, LeaderLease: time.Second, Commit: time.Second},
	})
	check(t, err)
	t.Cleanup(func() { check(t, l.Close(context.Background())) })
	check(t, l.Bootstrap([]ledger.Server{{Node: "leader", Address: string(address), Voter: true}}))
	advance()
	return l
}

// advance lets enough simulated time pass for elections and retries to finish.
func advance() {
	time.Sleep(10 * time.Second)
	synctest.Wait()
}

// newNode returns a node with a new identity that the ledger does not know.
func (c *cluster) newNode(name, role string) *node {
	identity, err := secrets.OpenIdentity(c.t.TempDir(), "")
	check(c.t, err)
	log := testlog.New(c.t)
	cfg := vault.Config{File: &config.Node{}, Node: name, Identity: identity, Ledger: c.ledger, Deployed: deployed.New(c.ledger, log), Nodes: c, Log: log}
	cfg.File.Node.Role = role
	cfg.Peers = peers.New(peers.Config{
		Node: name, Ledger: c.ledger,
		Address: func(node string) string { return node },
		Dial:    func(string) (peerpb.PeerClient, error) { return leaderClient{cluster: c}, nil },
	})
	return &node{Vault: vault.New(cfg), cfg: cfg}
}

// join registers a node with a new identity.
func (c *cluster) join(name, role string) *node {
	n := c.newNode(name, role)
	recipient := n.cfg.Identity.Recipient()
	c.apply(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{
		Session: &pb.Session{Incarnation: recipient, Node: name, Role: role, Machine: ledger.MachineVersion, Recipient: recipient},
		Seen:    c.state().GetNodes()[name].GetRegistered(),
	}}})
	c.nodes[name] = n
	return n
}

func (c *cluster) apply(command *pb.Command) {
	c.t.Helper()
	_, err := c.ledger.Apply(c.t.Context(), command)
	check(c.t, err)
}

func (c *cluster) state() (state *pb.State) {
	c.ledger.View(func(s *pb.State) { state = proto.CloneOf(s) })
	return state
}

// notifyWith makes a cluster setting refer to a secret.
func (c *cluster) notifyWith(secret string) {
	values := map[string]string{"notify.url": `"${secret:` + secret + `}"`}
	c.apply(&pb.Command{Kind: &pb.Command_SetSettings{SetSettings: &pb.SetSettings{Values: values}}})
}

// storeDamaged stores the ciphertext of ftp under another name, for which it is not valid.
func (c *cluster) storeDamaged(name string) {
	v := c.state().GetVault()
	secret := &pb.SetSecret{Name: name, Recipient: v.GetRecipient(), Sealed: v.GetSecrets()["ftp"].GetSealed()}
	c.apply(&pb.Command{Kind: &pb.Command_SetSecret{SetSecret: secret}})
}

func (c *cluster) dropNextProposal() {
	c.beforeProposal = func() error { return errors.New("connection reset") }
}

// leaderClient passes proposals to the ledger.
type leaderClient struct {
	peerpb.PeerClient
	cluster *cluster
}

func (l leaderClient) Propose(ctx context.Context, r *peerpb.ProposeRequest, _ ...grpc.CallOption) (*peerpb.ProposeReply, error) {
	if hook := l.cluster.beforeProposal; hook != nil {
		l.cluster.beforeProposal = nil
		if err := hook(); err != nil {
			return nil, err
		}
	}
	server := peers.Server{Peers: peers.New(peers.Config{Ledger: l.cluster.ledger})}
	return server.Propose(ctx, r)
}

// Dial implements vault.Dialer. Delete a node from c.nodes to make it unreachable.
func (c *cluster) Dial(name string) (grpc.ClientConnInterface, error) {
	n, ok := c.nodes[name]
	if !ok {
		return nil, errors.New("unreachable")
	}
	return memberConn{server: vault.SecretServer{Vault: n.Vault}}, nil
}

// memberConn passes a witness's requests to a member.
type memberConn struct {
	grpc.ClientConnInterface
	server vault.SecretServer
}

func (m memberConn) Invoke(ctx context.Context, _ string, request, reply any, _ ...grpc.CallOption) error {
	lent, err := m.server.Lend(ctx, request.(*peerpb.LendRequest))
	reply.(*peerpb.LendReply).Sealed = lent.GetSealed()
	return err
}

func (n *node) opens(t *testing.T, name, want string) {
	t.Helper()
	if got, err := n.Open(name); err != nil || got != want {
		t.Fatalf("open %s on %s: got %q, %v, want %q", name, n.cfg.Node, got, err, want)
	}
}

func (n *node) cannotOpen(t *testing.T, name, reason string) {
	t.Helper()
	_, err := n.Open(name)
	wantError(t, err, reason)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantError expects an error that contains text and does not reveal the password.
func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got error %v, want one with %q", err, text)
	}
	if strings.Contains(err.Error(), password) {
		t.Fatalf("the error reveals the secret: %.200v", err)
	}
}
