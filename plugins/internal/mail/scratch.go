package mail

import (
	"fmt"
	"io"
	"os"
)

// scratchFile holds the decoded containers of one email. The file is created on first use.
type scratchFile struct {
	file *os.File
	size int64
}

// store implements [parts.Scratch].
func (s *scratchFile) store(r io.Reader) (*io.SectionReader, error) {
	if s.file == nil {
		file, err := createTemp()
		if err != nil {
			return nil, err
		}
		s.file = file
	}
	from := s.size
	n, err := io.Copy(s.file, r)
	s.size += n
	return io.NewSectionReader(s.file, from, n), err
}

func createTemp() (*os.File, error) {
	file, err := os.CreateTemp("", "fairlead-mail-")
	if err != nil {
		return nil, fmt.Errorf("create temporary file for email: %w", err)
	}
	// Unlink the open file where the OS allows it, so that a killed process leaves nothing behind.
	_ = os.Remove(file.Name())
	return file, nil
}

// removeTemp closes and removes a temporary file, which may be nil.
func removeTemp(file *os.File) error {
	if file == nil {
		return nil
	}
	err := file.Close()
	_ = os.Remove(file.Name())
	return err
}
