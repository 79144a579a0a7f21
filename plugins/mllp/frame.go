package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A frame is startBlock, the message, endBlock and a carriage return.
const (
	startBlock = 0x0b
	endBlock   = 0x1c
	// maxPadding limits the whitespace and NUL bytes that some peers send between frames.
	maxPadding = 1024
)

var errTooLarge = errors.New("the message exceeds the size limit")

func frame(message []byte) []byte {
	return slices.Concat([]byte{startBlock}, message, []byte{endBlock, '\r'})
}

func hasFrameBytes(b []byte) bool {
	return bytes.IndexByte(b, startBlock) >= 0 || bytes.IndexByte(b, endBlock) >= 0
}

// readStart consumes the start of a frame. It returns io.EOF if the peer has closed the connection.
func readStart(r *bufio.Reader) error {
	for range maxPadding {
		switch b, err := r.ReadByte(); {
		case err != nil:
			return err
		case b == startBlock:
			return nil
		case b != '\r' && b != '\n' && b != ' ' && b != 0:
			return fmt.Errorf("expected the MLLP start byte 0x0b, got 0x%02x; check that both sides use MLLP and the same TLS setting", b)
		}
	}
	return errors.New("the peer sends padding but no MLLP frame")
}

// readMessage reads the rest of a frame. With errTooLarge, it also returns the start of the message.
func readMessage(r *bufio.Reader, limit int) ([]byte, error) {
	var message []byte
	for ended := false; !ended; {
		if _, err := r.Peek(1); err != nil {
			return nil, truncated(err)
		}
		chunk, _ := r.Peek(r.Buffered())
		chunk, _, ended = bytes.Cut(chunk, []byte{endBlock})
		if hasFrameBytes(chunk) {
			return nil, errors.New("an MLLP frame starts inside another frame")
		}
		if message = append(message, chunk...); len(message) > limit {
			return message, errTooLarge
		}
		_, _ = r.Discard(len(chunk)) // these bytes are buffered
	}
	var end [2]byte
	if _, err := io.ReadFull(r, end[:]); err != nil {
		return nil, truncated(err)
	}
	if end[1] != '\r' {
		return nil, errors.New("the MLLP end byte 0x1c is not followed by a carriage return")
	}
	return message, nil
}

// truncated keeps the end of a connection inside a frame from being mistaken for a clean close.
func truncated(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("incomplete MLLP frame: %w", err)
}
