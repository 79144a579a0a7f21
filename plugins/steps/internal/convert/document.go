package convert

import (
	"bufio"
	"context"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
)

// Keys with a special meaning in the JSON form of an element. An attribute's key starts with @.
const textKey, contentKey = "#text", "#content"

// Limits on the document or record that is held in memory.
const maxDocumentBytes, maxDocumentValues = 32 << 20, 1_000_000

var errDocumentTooLarge = fmt.Errorf("the document or record exceeds the limit of %d MiB or %d values; convert a list one record at a time with record, or split it first",
	maxDocumentBytes>>20, maxDocumentValues)

// valueMemory is the approximate memory of a value, without its text.
const valueMemory = 200

// documentSize measures the document or record that is held in memory.
type documentSize struct {
	bytes, values int
	// reserve, if set, is called once it is large. Files of small records need no reservation.
	reserve func() error
}

func (d *documentSize) add(bytes, values int) error {
	d.bytes += bytes
	d.values += values
	if d.bytes > maxDocumentBytes || d.values > maxDocumentValues {
		return errDocumentTooLarge
	}
	if d.reserve != nil && d.bytes+d.values*valueMemory > memory.Exempt {
		return d.reserve()
	}
	return nil
}

// convertWithinBudget lets a conversion reserve memory for a document as large as the content.
func (s settings) convertWithinBudget(ctx context.Context, target io.Writer, content *io.SectionReader, charset *text.Charset) (result summary, err error) {
	err = memory.HoldLater(ctx, func(reserve memory.Reserve) error {
		s.reserve = func() error { return reserve(content.Size() * memory.TreeFactor) }
		result, err = s.convert(target, content, charset)
		return err
	})
	return result, err
}

// convertDocument converts between JSON and XML.
func (s settings) convertDocument(target io.Writer, content io.Reader, charset *text.Charset) (result summary, err error) {
	encoded := text.NewWriter(target, charset, s.BOM)
	w := bufio.NewWriter(encoded)
	if s.toXMLDocument() {
		result.counts.Out, err = s.writeXMLDocument(w, content, charset)
	} else {
		result.counts.Out, result.counts.Skipped, err = s.writeJSONDocument(w, content)
	}
	if result.counts.In = result.counts.Out + result.counts.Skipped; err != nil {
		return result, err
	}
	if err := w.Flush(); err != nil {
		return result, err
	}
	return result, encoded.Close()
}
