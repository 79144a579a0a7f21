package mq

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestDialTriesTheNextServerAfterARefusal(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := Servers{Addresses: []string{l.Addr().String(), l.Addr().String()}, Timeout: time.Minute}
	answers := make(chan error, 2)
	answers <- sdk.LoginRefused(errors.New("unknown user"))
	answers <- nil
	err = s.Dial(t.Context(), func(c net.Conn, _ string) error {
		c.Close()
		return <-answers
	})
	if err != nil {
		t.Fatal(err)
	}
}
