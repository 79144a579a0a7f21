package main

import (
	"context"
	"net"
	"strconv"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	pb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The bare processes exchange the five protocol messages of a delivery: Offer, Send, Sent, Settle and
// Settled. They use gRPC's defaults, without TLS, and record nothing.

type end struct {
	pb.UnimplementedAdapterServer
	control string
}

func serveEnd(control, socket string) error {
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	pb.RegisterAdapterServer(server, end{control: control})
	return server.Serve(listener)
}

func (e end) Run(stream pb.Adapter_RunServer) error {
	var sending sync.Mutex
	send := func(m *pb.FromAdapter) error {
		sending.Lock()
		defer sending.Unlock()
		return stream.Send(m)
	}
	settleCh := make(chan string, window)
	server, err := serveControl(e.control, func(ctx context.Context, key string) error {
		body := &pb.Part{Content: &pb.Part_Inline{Inline: content}}
		offer := &pb.Offer{Item: &pb.Item{Key: key}, Content: &pb.Content{Parts: []*pb.Part{body}}}
		if err := send(&pb.FromAdapter{Kind: &pb.FromAdapter_Offer{Offer: offer}}); err != nil {
			return err
		}
		select {
		case anyKey := <-settleCh:
			return send(&pb.FromAdapter{Kind: &pb.FromAdapter_Settled{Settled: &pb.Settled{Key: anyKey}}})
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	if err != nil {
		return err
	}
	defer server.Close()
	return forEach(stream.Recv, func(m *pb.ToAdapter) error {
		if settle := m.GetSettle(); settle != nil {
			settleCh <- settle.GetKey()
			return nil
		}
		return send(&pb.FromAdapter{Kind: &pb.FromAdapter_Sent{Sent: &pb.Sent{Call: m.GetSend().GetCall()}}})
	})
}

// relay returns at the first error, which ends the process.
func relay(control, sourceSocket, sinkSocket string) error {
	if _, err := serveControl(control, notASource); err != nil {
		return err
	}
	from, err := openStream(sourceSocket)
	if err != nil {
		return err
	}
	to, err := openStream(sinkSocket)
	if err != nil {
		return err
	}
	errCh := make(chan error, 2)
	go func() {
		errCh <- forEach(from.Recv, func(m *pb.FromAdapter) error {
			if m.GetSettled() != nil {
				return nil
			}
			call, err := strconv.ParseUint(m.GetOffer().GetItem().GetKey(), 10, 64)
			if err != nil {
				return err
			}
			message := &pb.Message{Parts: m.GetOffer().GetContent().GetParts()}
			return to.Send(&pb.ToAdapter{Kind: &pb.ToAdapter_Send{Send: &pb.Send{Call: call, Message: message}}})
		})
	}()
	go func() {
		errCh <- forEach(to.Recv, func(m *pb.FromAdapter) error {
			settle := &pb.Settle{Key: strconv.FormatUint(m.GetSent().GetCall(), 10)}
			return from.Send(&pb.ToAdapter{Kind: &pb.ToAdapter_Settle{Settle: settle}})
		})
	}()
	return <-errCh
}

func openStream(socket string) (pb.Adapter_RunClient, error) {
	conn, err := grpc.NewClient("unix:"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return nil, err
	}
	return pb.NewAdapterClient(conn).Run(context.Background(), grpc.WaitForReady(true))
}

func forEach[M any](receive func() (M, error), handle func(M) error) error {
	for {
		m, err := receive()
		if err != nil {
			return err
		}
		if err := handle(m); err != nil {
			return err
		}
	}
}
