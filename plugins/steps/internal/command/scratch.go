package command

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/sdk"
)

// scratch is the directory with the files of one run. The SDK removes it.
type scratch struct {
	dir string
	// stdout holds the new content until the exit code and the result file say what to do with it.
	stdout *os.File
}

// messageFile is the content of $FAIRLEAD_MESSAGE.
type messageFile struct {
	ID          string            `json:"id"`
	Name        string            `json:"name"`
	ContentType string            `json:"content_type"`
	Size        int64             `json:"size"`
	Properties  map[string]string `json:"properties"`
}

func newScratch(in *sdk.StepInput, out *sdk.StepOutput) (*scratch, error) {
	dir, err := out.TempDir()
	if err != nil {
		return nil, err
	}
	id := cmp.Or(in.Context["fairlead.id"], in.ID) // they differ for a part
	m := messageFile{id, in.Name, in.ContentType, in.Content.Size(), in.Context}
	if m.Properties == nil {
		m.Properties = map[string]string{}
	}
	data, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	s := &scratch{dir: dir}
	err = errors.Join(os.WriteFile(s.message(), data, 0o600), os.Mkdir(s.parts(), 0o700), os.Mkdir(s.temp(), 0o700))
	if err == nil {
		s.stdout, err = os.Create(filepath.Join(dir, "stdout"))
	}
	if err != nil {
		return nil, program.SpoolError(err)
	}
	return s, nil
}

func (s *scratch) message() string { return filepath.Join(s.dir, "message.json") }
func (s *scratch) result() string  { return filepath.Join(s.dir, "result.json") }
func (s *scratch) parts() string   { return filepath.Join(s.dir, "parts") }
func (s *scratch) temp() string    { return filepath.Join(s.dir, "tmp") }

// mark returns an environment variable that only the processes of this run have.
func (s *scratch) mark() string { return "FAIRLEAD_MESSAGE=" + s.message() }

func (s *scratch) close() { s.stdout.Close() }
