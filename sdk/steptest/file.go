package steptest

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// RunFile is like Run for benchmarks and large inputs. The step reads the file as spooled content.
// Its output is written to the spool and then discarded; RunFile returns only the total size.
func (s *Step) RunFile(ctx context.Context, path string) (size int64, _ error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	dir, err := os.MkdirTemp(s.dir, "run")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	m := &adapterpb.Message{Id: "0198c0de-0000-7000-8000-000000000001", Parts: []*adapterpb.Part{{
		Name: filepath.Base(path), Size: info.Size(), Content: &adapterpb.Part_Spooled{Spooled: path},
	}}}
	result, err := s.chain.Run(ctx, m, pipeline.Options{Dir: dir, MaxBytes: s.maxBytes})
	if failure := (*pipeline.Failure)(nil); errors.As(err, &failure) {
		return 0, &Failure{failure.Position, failure.Reason}
	} else if err != nil {
		return 0, err
	}
	for o, err := range result.Outcomes() {
		if err != nil {
			return 0, err
		}
		size += o.Message.GetParts()[0].GetSize()
	}
	return size, nil
}
