package main

import (
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

// pipeClient is a client on simulated time.
type pipeClient struct {
	*client
	alert atomic.Value
}

func newPipeClient(t *testing.T, handle func(p *peer, message string)) *pipeClient {
	p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address":"localhost:2575","tls":"none"}`))
	check(t, err)
	near, far := net.Pipe()
	c := &pipeClient{client: &client{props: p, conn: near, framesCh: make(chan []byte, 1)}}
	c.alert.Store("")
	c.receiver = &receiverState{log: slog.New(slog.DiscardHandler), warn: func(text string) { c.alert.Store(text) }}
	go c.read()
	go func() {
		lab := newPeer(far)
		for message, err := lab.next(); err == nil; message, err = lab.next() {
			handle(lab, message)
		}
	}()
	t.Cleanup(c.close)
	return c
}

// send returns the deciding code, or "??" if the message is in doubt.
func (c *pipeClient) send(t *testing.T, id, modes string) string {
	message := []byte(adt(id, modes))
	h, err := parseHeader(message)
	check(t, err)
	a, err := c.exchange(t.Context(), h, message)
	if inDoubt(err) {
		return "??"
	} else if a == nil {
		t.Fatalf("%s: got no ACK and %v", modes, err)
	}
	c.remember(a)
	return a.code
}

func TestEveryACKMode(t *testing.T) {
	// The outcomes if the receiver succeeds, cannot store the message, and cannot process it.
	for modes, want := range map[string]string{
		"AL|AL": "AA CE AE", "AL|SU": "AA CE ??", "AL|ER": "CA CE AE", "AL|NE": "CA CE CA", "AL|": "CA CE CA",
		"SU|AL": "AA ?? AE", "SU|SU": "AA ?? ??", "SU|ER": "CA ?? AE", "SU|NE": "CA ?? CA", "SU|": "CA ?? CA",
		"ER|AL": "AA CE AE", "ER|SU": "AA CE ??", "ER|ER": "?? CE AE", "ER|NE": "?? CE ??", "ER|": "?? CE ??",
		"NE|AL": "AA ?? AE", "NE|SU": "AA ?? ??", "NE|ER": "?? ?? AE", "NE|NE": "?? ?? ??", "NE|": "?? ?? ??",
		"|AL": "AA ?? AE", "|SU": "AA ?? ??", "|ER": "?? ?? AE", "|NE": "?? ?? ??", "|": "AA ?? AE",
	} {
		conditions := strings.Split(modes, "|")
		if modes == "|" {
			conditions[1] = "AL"
		}
		for i, codes := range [][]string{{"CA", "AA"}, {"CE"}, {"CA", "AE"}} {
			for _, closes := range []bool{false, true} {
				race.Synctest(t, func(t *testing.T) {
					c := newPipeClient(t, func(p *peer, _ string) {
						for level, code := range codes {
							if when := conditions[level]; when == "AL" || when == map[byte]string{'A': "SU", 'E': "ER"}[code[1]] {
								p.send(ackOf(code, "1"))
								p.send(ackOf(code, "1")) // a repeated CA is not the application ACK
							}
						}
						if closes {
							p.Close()
						}
					})
					if got, want := c.send(t, "1", modes), strings.Fields(want)[i]; got != want || c.alert.Load() != "" {
						t.Errorf("%s with %v, closing %t: got %s and alert %q, want %s", modes, codes, closes, got, c.alert.Load(), want)
					}
				})
			}
		}
	}
}

func TestReceiverThatOnlyCommits(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newPipeClient(t, func(p *peer, message string) { p.send(ackOf("CA", controlID(message))) })
		for _, wait := range []time.Duration{30 * time.Second, time.Second} {
			start := time.Now()
			if got := c.send(t, wait.String(), "AL|AL"); got != "CA" || time.Since(start) != wait || c.alert.Load() == "" {
				t.Errorf("got %s after %v with alert %q; want CA after %v and an alert", got, time.Since(start), c.alert.Load(), wait)
			}
		}
		time.Sleep(alertTime)
		if check(t, c.receiver.admit(false)); c.alert.Load() != "" {
			t.Error("the alert did not expire")
		}
	})
}

func TestUnreadableApplicationACKLeavesDoubt(t *testing.T) {
	for _, reply := range []string{"garbage", ackOf("AE", "")} {
		race.Synctest(t, func(t *testing.T) {
			c := newPipeClient(t, func(p *peer, _ string) { p.send(ackOf("CA", "1")); p.send(reply) })
			if got := c.send(t, "1", "AL|ER"); got != "??" {
				t.Errorf("%q: got %s", reply, got)
			}
		})
	}
}

func TestLateRefusalRaisesAnAlert(t *testing.T) {
	for _, idle := range []bool{true, false} {
		race.Synctest(t, func(t *testing.T) {
			c := newPipeClient(t, func(p *peer, message string) {
				if p.send(ackOf("CA", controlID(message))); controlID(message) == "1" {
					time.Sleep(5 * time.Second)
					p.send(ackOf("AE", "1"))
				}
			})
			c.send(t, "1", "AL|ER")
			if idle {
				c.park()
				time.Sleep(10 * time.Second)
			} else if got := c.send(t, "2", "AL|ER"); got != "CA" {
				t.Errorf("the next message got %s", got)
			}
			if got := c.alert.Load().(string); !strings.Contains(got, `AE "remote text" for control ID "1"`) {
				t.Errorf("idle %t: the alert is %q", idle, got)
			}
		})
	}
}

func TestApplicationACKIsConfirmedOnRequest(t *testing.T) {
	asking := func(code string) string { return strings.Replace(ackOf(code, "7"), "2.5", "2.5|||AL|NE", 1) }
	for commit, want := range map[string]bool{ackOf("CA", "7"): true, asking("CA"): false} {
		race.Synctest(t, func(t *testing.T) {
			var confirmed atomic.Bool
			c := newPipeClient(t, func(p *peer, message string) {
				if confirmed.Store(strings.Contains(message, "MSA|CA|1")); !confirmed.Load() {
					p.send(commit)
					p.send(asking("AA"))
				}
			})
			c.send(t, "7", "AL|AL")
			if synctest.Wait(); confirmed.Load() != want {
				t.Errorf("after %q: confirmed is %t", commit, !want)
			}
		})
	}
}

func TestSilentReceiverIsNotFloodedAndCheckAddsNoConnection(t *testing.T) {
	t.Parallel()
	send := startPort(t, startReceiver(t, func(p *peer, connection int, message string) {
		switch id := controlID(message); {
		case id == "1":
			p.Close()
		case id == "3" && connection == 2:
			p.send(ackOf("AA", id))
		default:
			t.Errorf("got message %s on connection %d", id, connection)
			p.Close()
		}
	}), nil)
	for _, c := range [][2]string{{"1", "may have arrived"}, {"2", "are held"}} {
		if err := send(adt(c[0], "NE|NE")); err == nil || !strings.Contains(err.Error(), c[1]) || !strings.Contains(err.Error(), "on_close") {
			t.Errorf("message %s: got %v, want %q and the remedy", c[0], err, c[1])
		}
	}
	check(t, send(adt("3", "")))
}

func TestErrorShowsERRSegments(t *testing.T) {
	t.Parallel()
	for segments, want := range map[string]string{
		"ERR||PID^1^3|204^Unknown key|E||||No such\x0bpatient": "PID^1^3; 204^Unknown key; No such patient",
		"ERR|PID^1^3^204&Unknown\rERR|PV1^1\rPID|1|2|3":        `PID^1^3^204&Unknown; PV1^1"`,
		strings.Repeat("ERR|x\r", 1000):                        `x; ..."`,
	} {
		send := startPort(t, startReceiver(t, func(p *peer, _ int, _ string) { p.send(ackOf("AE", "1") + segments) }), nil)
		if err := send(adt("1", "")); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
