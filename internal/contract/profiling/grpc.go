package profiling

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/contract/profiling/profilingpb"
)

// responseTimeout limits the wait for a plugin, in addition to the profile's duration.
const responseTimeout = 20 * time.Second

// ErrUnsupported is returned for a plugin that does not serve profiles.
var ErrUnsupported = errors.New("the adapter does not support profiling; it must be built with a current version of the Go SDK")

// Register serves the profiles of this process.
func Register(s grpc.ServiceRegistrar) { profilingpb.RegisterProfilerServer(s, server{}) }

type server struct {
	profilingpb.UnimplementedProfilerServer
}

func (server) Profile(ctx context.Context, r *profilingpb.ProfileRequest) (*profilingpb.ProfileResponse, error) {
	data, err := Collect(ctx, r.Kind, time.Duration(r.DurationMs)*time.Millisecond)
	if errors.Is(err, ErrBusy) {
		return nil, status.Error(codes.Aborted, err.Error())
	}
	return &profilingpb.ProfileResponse{Data: data}, err
}

// Fetch returns a profile of the plugin at the other end of conn.
func Fetch(ctx context.Context, conn grpc.ClientConnInterface, kind string, duration time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, duration+responseTimeout)
	defer cancel()
	request := &profilingpb.ProfileRequest{Kind: kind, DurationMs: duration.Milliseconds()}
	r, err := profilingpb.NewProfilerClient(conn).Profile(ctx, request, grpc.MaxCallRecvMsgSize(MaxBytes))
	switch status.Code(err) {
	case codes.Unimplemented:
		return nil, ErrUnsupported
	case codes.Aborted:
		return nil, ErrBusy
	}
	return r.GetData(), err
}
