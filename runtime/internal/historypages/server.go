package historypages

import (
	"context"
	"encoding/json"

	"github.com/fairlead-io/fairlead/runtime/internal/historypages/historypagespb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// pageBytes is the size at which a page takes no further record.
const pageBytes = 128 << 10

// History is the history on this node.
type History interface {
	HistoryHere(ctx context.Context, r *peerpb.HistoryRequest) (records []tracking.Record, truncated bool, err error)
	CoverageHere() ([]byte, error)
}

// Server answers the queries of other nodes.
type Server struct {
	historypagespb.UnimplementedHistoryPagesServer

	History History
}

// Query implements [historypagespb.HistoryPagesServer].
func (s Server) Query(r *peerpb.HistoryRequest, stream historypagespb.HistoryPages_QueryServer) error {
	a, err := s.answer(stream.Context(), r)
	if err != nil {
		return err
	}
	page := &peerpb.HistoryReply{Truncated: a.Truncated, Coverage: a.Coverage}
	for rest := a.Records; ; page = new(peerpb.HistoryReply) {
		if page.Json, rest, err = encodePage(rest); err != nil {
			return err
		}
		if err := stream.Send(page); err != nil || len(rest) == 0 {
			return err
		}
	}
}

func (s Server) answer(ctx context.Context, r *peerpb.HistoryRequest) (a Answer, err error) {
	if a.Records, a.Truncated, err = s.History.HistoryHere(ctx, r); err != nil {
		return a, err
	}
	a.Coverage, err = s.History.CoverageHere()
	return a, err
}

// encodePage returns a JSON array of the first records, and the remaining ones.
func encodePage(records []tracking.Record) (page []byte, rest []tracking.Record, err error) {
	page = []byte{'['}
	for len(records) > 0 && len(page) < pageBytes {
		data, err := json.Marshal(&records[0])
		if err != nil {
			return nil, nil, err
		}
		if len(page) > 1 {
			page = append(page, ',')
		}
		page = append(page, data...)
		records = records[1:]
	}
	return append(page, ']'), records, nil
}
