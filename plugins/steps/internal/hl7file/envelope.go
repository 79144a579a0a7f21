package hl7file

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
)

// envelope tracks the file and batch segments. Both levels are optional, but a header requires its
// trailer, because nothing else reveals a truncated file.
type envelope struct {
	inFile, inBatch         bool
	batches, messages       int // in the current file and batch
	fileHeader, batchHeader []byte
}

// add handles a segment that is outside a message or starts one.
func (e *envelope) add(tag string, segment []byte, policy *trailers.Policy) (err error) {
	switch tag {
	case "MSH":
		if e.messages++; e.messages == 1 && !e.inBatch {
			e.batches++
		}
	case "FHS":
		err = e.checkClosed()
		*e = envelope{inFile: true, fileHeader: bytes.Clone(segment)}
	case "BHS":
		err = e.checkBatchClosed()
		e.inBatch, e.batches, e.messages = true, e.batches+1, 0
		e.batchHeader = bytes.Clone(segment)
	case "BTS":
		err = checkCount(segment, e.messages, "messages", policy)
		e.inBatch, e.messages = false, 0
		e.batchHeader = nil
	case "FTS":
		err = cmp.Or(e.checkBatchClosed(), checkCount(segment, e.batches, "batches", policy))
		*e = envelope{}
	default:
		err = errors.New("expected MSH, which starts an HL7 v2 message; check the format")
	}
	return err
}

func (e *envelope) checkBatchClosed() error {
	if e.inBatch {
		return errors.New("BHS has no BTS; the file may be truncated")
	}
	return nil
}

func (e *envelope) checkClosed() error {
	if e.inFile && !e.inBatch {
		return errors.New("FHS has no FTS; the file may be truncated")
	}
	return e.checkBatchClosed()
}

// checkCount checks a trailer's first field, which is optional.
func checkCount(trailer []byte, count int, what string, policy *trailers.Policy) error {
	if len(trailer) < len("BTS|") {
		return nil
	}
	stated, _, _ := bytes.Cut(trailer[4:], trailer[3:4])
	stated = bytes.TrimSpace(stated)
	if n, err := strconv.Atoi(string(stated)); len(stated) > 0 && (err != nil || n != count) {
		return policy.Check(fmt.Sprintf("%s has the count %.20q, but the number of %s is %d", trailer[:3], stated, what, count))
	}
	return nil
}
