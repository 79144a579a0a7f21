package main

import (
	"errors"
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestOpenConnectionLastsWhileTheSettingsAdmitIt(t *testing.T) {
	t.Parallel()
	l := &location{t: t, address: adaptertest.FreeAddress(t)}
	allowing := func(network string) adaptertest.Endpoint {
		return adaptertest.Endpoint{Name: "in", Receive: true, Properties: props{"listen": l.address, "allow": []string{network}}}
	}
	l.Handler = adaptertest.Start(t, adapter(), allowing("127.0.0.1"))
	p := l.connect()
	for _, next := range []string{"127.0.0.0/8", "127.0.0.2"} {
		p.send(adt("1", "SU|NE")) // without negative ACKs, it waits for the location to start
		l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
		_, err := p.next()
		check(t, err)
		check(t, l.Replace(allowing(next)))
	}
	p.send(adt("2", "AL|NE"))
	if ack, err := p.next(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %q, %v, want a closed connection", ack, err)
	}
}
