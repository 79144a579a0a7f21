package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

var _ api.Driller = (*backend)(nil)

// drillsServer checks endpoints for a drill that another node runs.
type drillsServer struct {
	peerpb.UnimplementedDrillsServer
	n *Node
}

// Examine implements peerpb.DrillsServer.
func (s *drillsServer) Examine(ctx context.Context, r *peerpb.ExamineRequest) (*peerpb.ExamineReply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.n.ctx, cancel)()
	results, err := s.n.launcher.Examine(ctx, r.GetHosts(), r.GetDeployment())
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	data, err := json.Marshal(results)
	if err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	return &peerpb.ExamineReply{Json: data}, nil
}

// examiner runs endpoint checks on any node of the cluster.
type examiner struct{ n *Node }

// Examine implements commands.Examiner.
func (e examiner) Examine(ctx context.Context, node string, hosts []string, deployment uint64) (results []api.DrillEndpoint, err error) {
	if node == e.n.name {
		return e.n.launcher.Examine(ctx, hosts, deployment)
	}
	address := e.n.targetOf(node)
	if address == "" {
		return nil, fmt.Errorf("the address of node %s is not known yet", node)
	}
	conn, err := e.n.transport.Conn(address)
	if err != nil {
		return nil, err
	}
	reply, err := peerpb.NewDrillsClient(conn).Examine(ctx, &peerpb.ExamineRequest{Hosts: hosts, Deployment: deployment})
	if err != nil {
		return nil, errors.New(status.Convert(err).Message())
	}
	err = json.Unmarshal(reply.GetJson(), &results)
	return results, err
}
