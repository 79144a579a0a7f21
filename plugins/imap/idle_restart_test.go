package main

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/internal/mail"
)

// The client library restarts IDLE every 28 minutes.
func TestIdleSurvivesItsRestart(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		var idles atomic.Int32
		go serveIdle(theirs, &idles)
		se := &session{conn: &mail.Conn{Conn: ours}}
		se.conn.SetTimeout(time.Minute)
		se.client = imapclient.New(se.conn, nil)
		defer se.close()
		s := &source{ctx: t.Context(), session: se, watch: newWatch(), log: slog.New(slog.DiscardHandler), onNewMail: func() {}}
		s.props.Idle = true
		time.AfterFunc(time.Hour, func() { notify(s.watch.wantCh) })
		s.idle()
		if got := idles.Load(); got != 3 || s.session == nil {
			t.Errorf("got %d IDLE commands in an hour, connected = %v; want 3 on one connection", got, s.session != nil)
		}
	})
}

// serveIdle is a server that supports only IDLE, and counts those commands.
func serveIdle(conn net.Conn, idles *atomic.Int32) {
	defer conn.Close()
	fmt.Fprint(conn, "* PREAUTH [CAPABILITY IMAP4rev1 IDLE] ready\r\n")
	var tag string
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if next, ok := strings.CutSuffix(lines.Text(), " IDLE"); ok {
			tag = next
			idles.Add(1)
			fmt.Fprint(conn, "+ idling\r\n")
		} else {
			fmt.Fprintf(conn, "%s OK done\r\n", tag)
		}
	}
}
