package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// peerServer handles requests from other nodes. The embedded Server handles those for the
// ledger's leader, and the rest go to the responsible component.
type peerServer struct {
	peers.Server
	n *Node
}

// Deliver implements peerpb.PeerServer.
func (s *peerServer) Deliver(stream peerpb.Peer_DeliverServer) error { return s.n.sender.Serve(stream) }

// Follows implements peerpb.PeerServer.
func (s *peerServer) Follows(_ context.Context, r *peerpb.FollowsRequest) (*peerpb.FollowsReply, error) {
	can := s.n.ports.Capabilities(r.GetPort())
	return &peerpb.FollowsReply{
		Running: can.Running, Follows: can.Follows, Stages: can.Stages,
		SharesMarkers: can.SharesMarkers, StagesAhead: can.StagesAhead, ChecksConnection: can.ChecksConnection,
	}, nil
}

// Withdraw implements peerpb.PeerServer.
func (s *peerServer) Withdraw(_ context.Context, r *peerpb.WithdrawRequest) (*peerpb.WithdrawReply, error) {
	s.n.ports.Withdraw(r.GetPort(), r.GetMessage())
	return &peerpb.WithdrawReply{}, nil
}

// Applied implements peerpb.PeerServer.
func (s *peerServer) Applied(ctx context.Context, r *peerpb.AppliedRequest) (*peerpb.AppliedReply, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(r.GetWaitMs())*time.Millisecond)
	defer cancel()
	missing, waits := s.n.groups.AwaitApplied(ctx, r.GetDeployment())
	return &peerpb.AppliedReply{Missing: missing, Waits: waits}, nil
}

// Status implements peerpb.PeerServer.
func (s *peerServer) Status(context.Context, *peerpb.StatusRequest) (*peerpb.StatusReply, error) {
	data, err := json.Marshal(s.n.report())
	if err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	return &peerpb.StatusReply{Json: data}, nil
}

// askGossipAddress returns the gossip address from the status of the node at a cluster address.
func (n *Node) askGossipAddress(ctx context.Context, clusterAddress string) (string, error) {
	report, err := n.askReport(ctx, clusterAddress)
	return report.GossipAddress, err
}

func (n *Node) askReport(ctx context.Context, clusterAddress string) (report view.Report, err error) {
	conn, err := n.transport.Conn(clusterAddress)
	if err != nil {
		return report, err
	}
	reply, err := peerpb.NewPeerClient(conn).Status(ctx, &peerpb.StatusRequest{})
	if err != nil {
		return report, err
	}
	err = json.Unmarshal(reply.GetJson(), &report)
	return report, err
}

// Poll implements peerpb.PeerServer.
func (s *peerServer) Poll(ctx context.Context, r *peerpb.PollRequest) (*peerpb.PollReply, error) {
	if r.GetPosition() != "" {
		return s.n.backend.ServePosition(ctx, r), nil
	}
	if r.GetPreview() {
		return s.n.backend.ServePlan(ctx, r)
	}
	return &peerpb.PollReply{Asked: s.n.groups.Poll(ctx, r.GetLocation())}, nil
}

// Reach implements peerpb.PeerServer.
func (s *peerServer) Reach(ctx context.Context, r *peerpb.ReachRequest) (*peerpb.ReachReply, error) {
	receive := r.GetPort() == ""
	err := s.n.groups.Probe(ctx, cmp.Or(r.GetPort(), r.GetEndpoint()), receive)
	reply := &peerpb.ReachReply{Reachable: err == nil, ProbesPorts: true} // release 0.8.0 requires ProbesPorts
	if err != nil {
		reply.Text = err.Error()
	}
	return reply, nil
}

// Content implements peerpb.PeerServer.
func (s *peerServer) Content(r *peerpb.ContentRequest, stream peerpb.Peer_ContentServer) error {
	if token := r.GetResponse(); token != "" {
		return s.n.ports.ServeResponse(token, stream)
	}
	return s.n.backend.Finder.Serve(r, stream)
}

// messagesServer runs other nodes' commands for the messages that this node is delivering.
type messagesServer struct {
	peerpb.UnimplementedMessagesServer
	n *Node
}

// Suspend implements peerpb.MessagesServer.
func (s *messagesServer) Suspend(ctx context.Context, r *peerpb.SuspendRequest) (*peerpb.SuspendReply, error) {
	reply := &peerpb.SuspendReply{}
	if err := s.n.groups.Suspend(ctx, r.GetLocation(), r.GetKey(), r.GetReason()); err != nil {
		reply.Refusal = err.Error()
	}
	return reply, nil
}

// messagesOf returns the client of another node's messagesServer.
func (n *Node) messagesOf(node string) (peerpb.MessagesClient, error) {
	conn, err := n.connTo(node)
	if err != nil {
		return nil, err
	}
	return peerpb.NewMessagesClient(conn), nil
}

// waitsServer reports to other nodes why the messages that this node is delivering are waiting.
type waitsServer struct {
	peerpb.UnimplementedMessageWaitsServer
	n *Node
}

// AtSource implements peerpb.MessageWaitsServer.
func (s *waitsServer) AtSource(_ context.Context, r *peerpb.AtSourceRequest) (*peerpb.AtSourceReply, error) {
	data, err := json.Marshal(s.n.backend.AtSourcesHere(r))
	return &peerpb.AtSourceReply{Json: data}, err
}

// Waits implements peerpb.MessageWaitsServer.
func (s *waitsServer) Waits(_ context.Context, r *peerpb.WaitsRequest) (*peerpb.WaitsReply, error) {
	data, err := json.Marshal(s.n.backend.WaitsHere(r.GetMessages()))
	if err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	return &peerpb.WaitsReply{Json: data}, nil
}

// connTo returns the connection to another node's cluster port.
func (n *Node) connTo(node string) (grpc.ClientConnInterface, error) {
	address := n.targetOf(node)
	if address == "" {
		return nil, fmt.Errorf("node %s: its address is not known yet", node)
	}
	return n.transport.Conn(address)
}

type nodeDialer struct{ n *Node }

// Dial implements vault.Dialer.
func (d nodeDialer) Dial(node string) (grpc.ClientConnInterface, error) { return d.n.connTo(node) }
