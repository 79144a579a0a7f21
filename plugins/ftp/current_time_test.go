package main

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// Some servers report the current time for every file. No file then ever looks stable, and the
// operator must be told.
func TestFilesWithCurrentTimeAreReportedAsOmitted(t *testing.T) {
	t.Parallel()
	began := time.Now().UTC()
	var listings atomic.Int64
	modified := func() string { // advances one second per listing, regardless of real time
		return began.Add(time.Duration(listings.Add(1)) * time.Second).Format("20060102150405")
	}
	for name, server := range map[string]struct {
		features string
		handlers map[string]handler
	}{
		"MLSD": {"MLST", map[string]handler{"MLSD": func(c *scriptedConn, _ string) {
			c.transfer(func(data net.Conn) { fmt.Fprintf(data, "type=file;size=5;modify=%s; a.edi\r\n", modified()) })
		}}},
		"LIST and MDTM": {"SIZE MDTM", map[string]handler{
			"LIST": func(c *scriptedConn, _ string) {
				c.transfer(func(data net.Conn) {
					fmt.Fprintf(data, "-rw-r--r--   1 ftp  ftp    5 %s a.edi\r\n", began.Format("Jan 02 15:04"))
				})
			},
			"MDTM": func(c *scriptedConn, _ string) { c.say("213 %s", modified()) },
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startScripted(t, server.features, server.handlers)
			x := adaptertest.Examine(t, adapter(), true, s.props("timeout", "5s"))
			mustSay(t, x, "a.edi has a different time or size in each listing", "the current time")
			h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{
				Name: "in", Receive: true, Properties: s.props("timeout", "5s", "stable_for", "30ms"), PollEvery: 10 * time.Millisecond,
			})
			if reason := h.WaitLeftOut("in", "a.edi"); !strings.Contains(reason, "changes on every poll") {
				t.Errorf("it is left out because it is %q", reason)
			}
			seen := listings.Load()
			waitFor(t, "more listings than stable_for has room for", func() bool { return listings.Load() > seen+10 })
			if items := h.Items("in"); len(items) > 0 {
				t.Errorf("taken is %v, which is another file at each listing", items)
			}
		})
	}
}
