package main

import (
	"errors"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

const twoFiles = "-rw-r--r-- 1 1 1 5 Jan 05 10:33 a\r\n-rw-r--r-- 1 1 1 5 Jan 05 10:33 b\r\n"

func TestListingDecidesWhatReply450Means(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, reply string
		list        handler
		missing     bool
	}{
		{"c", "450 unavailable", sends(twoFiles), true},
		{"a", "450 not found", sends(twoFiles), false},
		{"c", "450 not found", says("550 permission denied"), false},
		{".hidden", "450 not found", sends(twoFiles), true},
		{".hidden", "450 busy", sends(twoFiles), false},
	} {
		s := startScripted(t, "SIZE MDTM", map[string]handler{"SIZE": says(c.reply), "MDTM": says(c.reply), "LIST": c.list})
		ctx := testContext(t)
		conn, err := newSink(t, s.props()).server.acquire(ctx)
		if err != nil {
			t.Fatal(err)
		}
		check := func(f fileStat, err error) {
			t.Helper()
			if f.exists || isMissing(err) || (err == nil) != c.missing {
				t.Errorf("%s with %q: got %+v, %v", c.name, c.reply, f, err)
			}
		}
		err = conn.run(ctx, func() error {
			check(conn.size("/in", c.name))
			check(conn.stat("/in", c.name))
			all, err := conn.statAll("/in", []statRequest{{name: c.name}})
			check(append(all, fileStat{})[0], err)
			return conn.ftp.NoOp()
		})
		if err != nil {
			t.Error(err)
		}
		conn.release()
	}
}

func TestRefusedMDTMHoldsOnlyItsFile(t *testing.T) {
	t.Parallel()
	for _, refusal := range []string{"550 no", "450 busy"} {
		s := startScripted(t, "SIZE MDTM", map[string]handler{
			"LIST": sends(twoFiles), "MDTM": holds(map[string]string{"/in/b": "213 20260105103300"}, refusal),
		})
		items, err := newSource(t, s.props()).List(testContext(t))
		if len(items) != 1 || items[0].Record != "b" || !errors.Is(err, sdk.ErrTruncated) {
			t.Errorf("%s: got %v, %v; want b in an incomplete listing", refusal, items, err)
		}
	}
}
