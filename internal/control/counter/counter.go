// Package counter defines a deployment's counters: which sequence a message belongs to, and how its
// number becomes a property. The ledger stores the sequences.
package counter

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// PropertyPrefix and a counter's name form the property that has a message's number.
	PropertyPrefix = "counter."
	// MaxKeys is the maximum number of sequences in one counter.
	MaxKeys = 10_000
	// maxDigits keeps numbers exact in programs that read JSON numbers as floats.
	maxDigits   = 15
	maxKeyBytes = 200
)

// Settings is a counter's section in a deployment.
type Settings struct {
	Per    string `json:"per,omitempty" jsonschema_description:"Template over message properties, such as {{custom.partner}}. Each result is a key with its own sequence, up to 10,000. A message without the property fails. Default: one sequence."`
	Start  int64  `json:"start,omitempty" jsonschema:"minimum=1,maximum=999999999999999" jsonschema_description:"First number of a new sequence. To change an existing one, run fairlead counter set. Default: 1."`
	Digits int    `json:"digits,omitempty" jsonschema:"minimum=1,maximum=15" jsonschema_description:"Pads numbers with leading zeros to this length. Default: no padding."`
	Max    int64  `json:"max,omitempty" jsonschema:"minimum=1,maximum=999999999999999" jsonschema_description:"Largest number. Once it is used, messages are suspended and an alert is raised. Default: the largest number that fits in digits, or in 15 digits."`
	Wrap   bool   `json:"wrap,omitempty" jsonschema_description:"If true, a sequence continues with 1 after max, so numbers repeat. Default: false."`
	// ForEach exists only in the file. Parsing repeats the counter and leaves it empty.
	ForEach string `json:"for_each,omitempty" jsonschema_description:"Table for each of whose rows this counter is repeated, with the row's key appended to its name. Its values can contain ${row} for that key, and ${row:COLUMN}."`
}

// First returns the first number of a new sequence.
func (s Settings) First() int64 { return cmp.Or(s.Start, 1) }

// Last returns the largest number.
func (s Settings) Last() int64 {
	return cmp.Or(s.Max, int64(math.Pow10(cmp.Or(s.Digits, maxDigits)))-1)
}

// Format returns a number as a property's value.
func (s Settings) Format(n int64) string { return fmt.Sprintf("%0*d", s.Digits, n) }

// Counter is a counter that a send port uses.
type Counter struct {
	Name string
	Settings
}

// Property returns the name of the property that has a message's number.
func (c Counter) Property() string { return PropertyPrefix + appname.Local(c.Name) }

// KeyOf returns the key of a message's sequence. It is the same on every attempt, because {{now}} is
// the time in the message ID.
func (c Counter) KeyOf(m *adapterpb.Message) (string, error) {
	if c.Per == "" {
		return "", nil
	}
	template, err := sdk.ParseTemplate(c.Per)
	if err != nil {
		return "", err
	}
	id, _ := uuid.Parse(m.GetId()) // the runtime creates only valid IDs
	message := &sdk.Message{ID: m.GetId(), Context: m.GetContext(), Parts: []sdk.MessagePart{{Name: m.GetParts()[0].GetName()}}}
	verbatim := func(_, _, value string) (string, error) { return value, nil }
	key, err := template.ExpandFunc(message, time.Unix(id.Time().UnixTime()), verbatim)
	if err != nil {
		return "", err
	}
	key = strings.TrimSpace(key) // fixed-width formats pad a partner's ID
	return key, CheckKey(key)
}

// CheckKey returns an error unless a counter with Per can have the key.
func CheckKey(key string) error {
	if key == "" || len(key) > maxKeyBytes {
		return fmt.Errorf("the key has %d bytes, but must have 1 to %d", len(key), maxKeyBytes)
	}
	if !utf8.ValidString(key) || strings.ContainsFunc(key, unicode.IsControl) {
		return fmt.Errorf("the key %q is not printable text", key)
	}
	return nil
}
