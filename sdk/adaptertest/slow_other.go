//go:build !unix

package adaptertest

import "errors"

// slowFile requires named pipes, which this system lacks.
type slowFile struct{ halfCh, resumeCh chan struct{} }

func newSlowFile(string, []byte) (*slowFile, error) { return nil, errors.ErrUnsupported }

func (*slowFile) close() {}
