package steptest

import (
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func wireFormat(f sdk.Format) *adapterpb.Format {
	wire := &adapterpb.Format{
		Type: f.Type, Encoding: f.Encoding, Assumed: f.Assumed,
		Delimiter: f.Delimiter, Quoting: f.Quoting, SkipLines: int32(f.SkipLines), Header: f.Header, Columns: f.Columns,
	}
	if wire.SizeVT() == 0 {
		return nil
	}
	return wire
}

func formatFromWire(f *adapterpb.Format) sdk.Format {
	return sdk.Format{
		Type: f.GetType(), Encoding: f.GetEncoding(), Assumed: f.GetAssumed(),
		Delimiter: f.GetDelimiter(), Quoting: f.GetQuoting(), SkipLines: int(f.GetSkipLines()), Header: f.GetHeader(), Columns: f.GetColumns(),
	}
}

func recordsOf(result *pipeline.Result) sdk.RecordCounts {
	c := result.Steps[0]
	if c.Unit != pipeline.Records {
		return sdk.RecordCounts{}
	}
	return sdk.RecordCounts{In: c.In, Out: c.Out, Skipped: c.Skipped}
}
