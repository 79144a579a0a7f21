package historypages

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/runtime/internal/historypages/historypagespb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Timeout limits the wait for each page.
const Timeout = 5 * time.Second

// Ask queries the history of another node.
func Ask(ctx context.Context, conn grpc.ClientConnInterface, r *peerpb.HistoryRequest) (a Answer, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(Timeout, cancel)
	defer silence.Stop()
	stream, err := historypagespb.NewHistoryPagesClient(conn).Query(ctx, r)
	if err != nil {
		return a, err
	}
	for {
		page, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return a, nil
		} else if err != nil {
			return a, err
		}
		silence.Reset(Timeout)
		if err := a.add(page); err != nil {
			return a, err
		}
	}
}

func (a *Answer) add(page *peerpb.HistoryReply) error {
	var records []tracking.Record
	if err := json.Unmarshal(page.GetJson(), &records); err != nil {
		return status.Errorf(codes.Internal, "unreadable history: %v", err)
	}
	a.Records = append(a.Records, records...)
	a.Truncated = a.Truncated || page.GetTruncated()
	if a.Coverage == nil {
		a.Coverage = page.GetCoverage()
	}
	return nil
}
