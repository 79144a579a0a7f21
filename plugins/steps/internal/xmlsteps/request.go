package xmlsteps

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

// requestParameter is the stylesheet parameter that gets the message that a response answers.
const requestParameter = "request"

func (s xsltSettings) wantsRequest(sheet *stylesheet.Sheet) bool {
	_, fixed := s.Parameters[requestParameter]
	return !fixed && slices.Contains(sheet.Parameters, requestParameter)
}

// withInput is withMessage, and also prepares the request if the stylesheet reads it.
func (s *xsltStep) withInput(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput, use func(*message) error) error {
	return withCopy(in, out, s.Input, s.MaxMemory, func(m *message) error {
		if !s.readsRequest || in.Request() == nil {
			return m.hold(ctx, s.MaxMemory, use)
		}
		err := withCopy(in.Request(), out, formats.Input{}, s.MaxMemory, func(request *message) error {
			m.request = request
			return m.hold(ctx, s.MaxMemory, use)
		})
		if m.request == nil {
			return fmt.Errorf("read the request as XML: %w", err)
		}
		return err
	})
}

// totalSize includes the request.
func (m *message) totalSize() int64 {
	if m.request == nil {
		return m.size
	}
	return m.size + m.request.size
}

// requestOptions returns the options that pass the request to xsltproc.
func (m *message) requestOptions() []string {
	if m.request == nil {
		return nil
	}
	path := filepath.ToSlash(m.request.file.Name())
	file := url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(path, "/")}
	return []string{"--param", requestParameter, `document("` + file.String() + `")`}
}

// runnerPayload returns the payload of requestTransform: the size of the request, which may be 0, the
// request, and the message.
func (m *message) runnerPayload() (payload io.Reader, size int64) {
	prefix := binary.LittleEndian.AppendUint32(nil, uint32(m.totalSize()-m.size))
	payload = bytes.NewReader(prefix)
	if m.request != nil {
		payload = io.MultiReader(payload, m.request.reader())
	}
	return io.MultiReader(payload, m.reader()), int64(len(prefix)) + m.totalSize()
}
