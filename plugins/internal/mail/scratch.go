package mail

import (
	"io"

	"github.com/fairlead-io/fairlead/sdk"
)

// scratchFile holds the decoded containers of one email.
type scratchFile struct{ sdk.Buffer }

// store implements [parts.Scratch].
func (s *scratchFile) store(r io.Reader) (*io.SectionReader, error) {
	from := s.Size()
	n, err := io.Copy(s, r)
	return io.NewSectionReader(s, from, n), err
}
