//go:build !unix

package xmlsteps

import "errors"

func makePipe(string) error { return errors.ErrUnsupported }
