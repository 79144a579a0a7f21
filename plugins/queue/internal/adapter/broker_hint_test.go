package adapter

import (
	"fmt"
	"strings"
	"testing"
)

func TestMisspelledEmbeddedBrokerGetsAHintThatWorks(t *testing.T) {
	for _, guess := range []string{"embedded", "embedded://", "Embedded:"} {
		err := checkBroker(guess)
		if parts := strings.Split(fmt.Sprint(err), `"`); len(parts) != 3 || checkBroker(parts[1]) != nil {
			t.Errorf("%s: got %v, want a valid value in quotes", guess, err)
		}
	}
}
