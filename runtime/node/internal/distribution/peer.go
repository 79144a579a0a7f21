package distribution

import (
	"bufio"
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	pieceSize   = 512 << 10
	pieceWithin = 15 * time.Second
)

// Server handles the requests of other nodes.
type Server struct {
	peerpb.UnimplementedAdaptersServer

	Distributor *Distributor
}

// Read implements peerpb.AdaptersServer.
func (s Server) Read(_ context.Context, r *peerpb.ReadAdapterRequest) (*peerpb.ReadAdapterReply, error) {
	f, err := s.Distributor.open(r.GetSha256())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	piece := make([]byte, pieceSize)
	n, err := f.ReadAt(piece, r.GetOffset())
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return &peerpb.ReadAdapterReply{Data: piece[:n]}, nil
}

// Accept implements peerpb.AdaptersServer.
func (s Server) Accept(ctx context.Context, r *peerpb.AcceptAdapterRequest) (*peerpb.AcceptAdapterReply, error) {
	d := s.Distributor
	if !d.cfg.Node.AdapterPush {
		return nil, status.Error(codes.PermissionDenied, "the node does not accept pushed adapters; "+allowPushes)
	}
	received, err := d.receive(r.GetFileName(), r.GetSha256(), r.GetSize(), d.readFrom(ctx, r.GetFrom(), r.GetSha256()))
	if err != nil {
		return nil, err
	}
	defer d.cfg.Store.Discard(received)
	return d.accept(ctx, received, r.GetSha256())
}

// Obtain implements peerpb.AdaptersServer.
func (s Server) Obtain(ctx context.Context, r *peerpb.ObtainAdaptersRequest) (*peerpb.ObtainAdaptersReply, error) {
	if err := s.Distributor.obtainHere(ctx, r); err != nil {
		return nil, err
	}
	return &peerpb.ObtainAdaptersReply{Index: s.Distributor.cluster().applied}, nil
}

func (d *Distributor) client(node string) (peerpb.AdaptersClient, error) {
	conn, err := d.cfg.Dial(node)
	if err != nil {
		return nil, err
	}
	return peerpb.NewAdaptersClient(conn), nil
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// readFrom returns the content of a binary on another node.
func (d *Distributor) readFrom(ctx context.Context, node, sum string) io.Reader {
	var offset int64
	return bufio.NewReaderSize(readerFunc(func(p []byte) (int, error) {
		client, err := d.client(node)
		if err != nil {
			return 0, err
		}
		ctx, cancel := context.WithTimeout(ctx, pieceWithin)
		defer cancel()
		reply, err := client.Read(ctx, &peerpb.ReadAdapterRequest{Sha256: sum, Offset: offset})
		if err != nil {
			return 0, errors.New(status.Convert(err).Message())
		}
		if len(reply.GetData()) == 0 {
			return 0, io.EOF
		}
		n := copy(p, reply.GetData())
		offset += int64(n)
		return n, nil
	}), pieceSize)
}
