package files

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestPipedDeliversWrites(t *testing.T) {
	var got strings.Builder
	w, err := Piped(func(content io.Reader) error {
		_, err := io.Copy(&got, content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"one ", "order"} {
		if _, err := io.WriteString(w, text); err != nil {
			t.Error(err)
		}
	}
	if err := w.Close(); err != nil || got.String() != "one order" {
		t.Errorf("the client got %q, %v", got.String(), err)
	}
}

func TestPipedReturnsClientError(t *testing.T) {
	full := errors.New("disk full")
	if _, err := Piped(func(io.Reader) error { return full }); !errors.Is(err, full) {
		t.Errorf("immediate refusal: %v", err)
	}
	w, err := Piped(func(content io.Reader) error {
		_, _ = io.ReadFull(content, make([]byte, 3))
		return full
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(w, "more than three"); !errors.Is(err, full) {
		t.Errorf("write: %v", err)
	}
	if err := w.Close(); !errors.Is(err, full) {
		t.Errorf("close: %v", err)
	}
}
