package queuegateway

import (
	"bufio"
	"io"
	"reflect"
	"strings"
	"testing"
)

func TestMalformedOperationsAreRefused(t *testing.T) {
	for _, input := range []string{
		"\r\n", "PUB\r\n", "PUB a\r\n", "PUB a -1\r\n", "PUB a b c 0\r\n\r\n", "PUB a 99999999999\r\n", "HPUB a 5 4\r\nabcd\r\n",
		"PUB a 1\r\nab\r\n", "PUB a 3\r\nab", "RMSG a b 0\r\n\r\n", "SUB a\r\n", "PING " + strings.Repeat(" ", bufferSize) + "\r\n",
	} {
		r := bufio.NewReaderSize(strings.NewReader(input), bufferSize)
		op, err := readOperation(r)
		if err == nil && op.relay(io.Discard, nil, r) == nil {
			t.Errorf("%.40q was relayed", input)
		}
	}
}

// The relayed line must mean the same as the line that was checked.
func FuzzOperation(f *testing.F) {
	for _, seed := range []string{"pub a  _INBOX.x\t3\r\n", "HPUB a 12 15\r\n", "SUB _INBOX.x.* 1\r\n", "UNSUB 1 2\n", "PING\r\n", "CONNECT {}\r\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		op, err := readOperation(bufio.NewReader(strings.NewReader(input)))
		if err != nil {
			return
		}
		if again, err := parseOperation(op.String()); err != nil || !reflect.DeepEqual(again, op) || strings.Count(op.String(), "\n") != 1 {
			t.Errorf("%q became %q, which parses as %+v (%v)", input, op.String(), again, err)
		}
	})
}
