package transform

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

// noData is what each value of the input setting reads in place of a response without data.
var noData = map[string]string{"document": "null", "array": "[]", "lines": ""}

// contentFor returns the content that a job reads. It replaces a response without data, so that the
// program can still use the request and the response's properties.
func contentFor(j *job, in *sdk.StepInput) (io.ReaderAt, error) {
	if in.Request() == nil || j.Size > sdk.MaxResponseBytes {
		return in.Content, nil
	}
	body, err := io.ReadAll(io.NewSectionReader(in.Content, 0, j.Size))
	if err != nil {
		return nil, fmt.Errorf("read the response: %w", err)
	}
	isEmpty := len(bytes.TrimSpace(body)) == 0
	// A 404 reaches the steps only if the port lists it as delivered.
	isErrorPage := in.Context["http.status"] == "404" && !isJSON(body, j.Encoding)
	if !isEmpty && !isErrorPage {
		return in.Content, nil
	}
	content := strings.NewReader(noData[j.Input])
	j.Size, j.Encoding = content.Size(), ""
	return content, nil
}

// isJSON reports whether body is JSON or JSON Lines.
func isJSON(body []byte, encoding string) bool {
	charset, err := formats.Charset(encoding)
	if err != nil {
		return false
	}
	s, err := jsonscan.New(bytes.NewReader(body), charset)
	if err != nil {
		return false
	}
	s.Sequence = true
	for err == nil {
		_, err = s.Next()
	}
	return errors.Is(err, io.EOF)
}
