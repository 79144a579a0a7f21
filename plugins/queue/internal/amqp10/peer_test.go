package amqp10_test

import (
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// sessionBroker is a scripted AMQP 1.0 peer that behaves like an Azure Service Bus queue with
// sessions: a receiver locks one session and receives its messages in order.
type sessionBroker struct {
	t testing.TB
	l net.Listener
	// plain disables sessions, so filters are ignored. All messages belong to plainSession, and
	// each has its own lock.
	plain bool
	// lockFor is the announced lock duration. wait is how long a receiver waits for a free session.
	lockFor, wait time.Duration
	// credit and window are granted to senders. outcome is the response to their messages, and
	// detach the error that ends their link. If both are nil, messages are accepted.
	credit, window  uint32
	outcome, detach *described
	// rabbit is the RabbitMQ version to impersonate. It requires plain.
	rabbit string
	// keepsLocks leaves unsettled messages locked after their link has ended.
	keepsLocks bool
	// oneSession closes a connection that begins a second session. settlesFirst refuses receiver
	// settle mode second.
	oneSession, settlesFirst bool
	wg                       sync.WaitGroup

	mu       sync.Mutex
	conns    []*peerConn
	order    []string // sessions, oldest first
	messages map[string][]*peerMessage
	locks    map[string]*peerLink
	waiting  []*peerLink
	renewals int
	// alarm is non-nil during a memory alarm, and is closed when the alarm clears.
	alarm    chan struct{}
	detached int // number of peer-initiated detaches that the client has confirmed
}

// plainSession holds the messages that have no session.
const plainSession = "plain"

type peerMessage struct {
	data []byte
	out  bool
	id   uint32 // delivery ID, while out is true
}

type peerConn struct {
	b          *sessionBroker
	c          net.Conn
	links      []*peerLink
	deliveries map[uint16]uint32 // by channel
	// neverEnds suppresses the replies to session ends, and neverBegins those to new sessions.
	neverEnds, neverBegins bool
	sessions               int
}

type peerLink struct {
	conn    *peerConn
	attach  *wireFrame
	address string
	session string
	// sent counts deliveries, up to limit.
	sent, limit uint32
	// answers holds the management replies that are waiting for credit.
	answers [][]byte
}

func newSessionBroker(t testing.TB) *sessionBroker {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &sessionBroker{t: t, l: l, lockFor: time.Minute, wait: 200 * time.Millisecond, credit: 1000, window: 5000, messages: map[string][]*peerMessage{}, locks: map[string]*peerLink{}}
	b.wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			conn := &peerConn{b: b, c: c, deliveries: map[uint16]uint32{}}
			b.mu.Lock()
			b.conns = append(b.conns, conn)
			b.mu.Unlock()
			b.wg.Go(conn.serve)
		}
	})
	t.Cleanup(func() {
		b.clearAlarm()
		l.Close()
		b.mu.Lock()
		for _, c := range b.conns {
			c.c.Close()
		}
		b.mu.Unlock()
		b.wg.Wait()
	})
	return b
}

// put adds a message to its session.
func (b *sessionBroker) put(m *amqp.Message) {
	data, err := m.MarshalBinary()
	if err != nil {
		b.t.Error(err)
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.putLocked(*m.Properties.GroupID, data)
}

func (b *sessionBroker) putLocked(session string, data []byte) {
	if b.messages[session] == nil {
		b.order = append(b.order, session)
	}
	b.messages[session] = append(b.messages[session], &peerMessage{data: data})
	if link := b.locks[session]; link != nil {
		link.pump()
	}
	b.grant()
}

// loseMessage redelivers a message without a session, as if its lock had expired.
func (b *sessionBroker) loseMessage(i int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages[plainSession][i].out = false
	b.locks[plainSession].pump()
}

// raiseAlarm imitates a RabbitMQ 3.13 memory alarm: the peer stops reading a connection after
// its next message.
func (b *sessionBroker) raiseAlarm() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.alarm = make(chan struct{})
}

// clearAlarm ends the memory alarm.
func (b *sessionBroker) clearAlarm() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.alarm != nil {
		close(b.alarm)
		b.alarm = nil
	}
}

// acceptAll makes the peer accept messages again.
func (b *sessionBroker) acceptAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.credit, b.window, b.outcome, b.detach = 1000, 5000, nil, nil
}

// detachAll detaches all links and waits for the clients to confirm.
func (b *sessionBroker) detachAll(condition, text string) {
	b.mu.Lock()
	want := b.detached
	for _, c := range b.conns {
		for _, link := range c.links {
			link.write(0x16, nil, link.attach.number(1), true, refusal(condition, text))
			want++
		}
		c.links = nil
	}
	b.mu.Unlock()
	await.Until(b.t, "the clients to confirm the end of their links", func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.detached >= want
	})
}

// left counts the unsettled messages.
func (b *sessionBroker) left() (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, all := range b.messages {
		n += len(all)
	}
	return n
}

// grant assigns free, non-empty sessions to waiting receivers.
func (b *sessionBroker) grant() {
	for _, session := range b.order {
		if len(b.waiting) == 0 {
			return
		}
		if b.locks[session] != nil || len(b.messages[session]) == 0 {
			continue
		}
		link := b.waiting[0]
		b.waiting = b.waiting[1:]
		b.locks[session], link.session = link, session
		until := time.Now().Add(b.lockFor).UnixNano()/100 + 621355968000000000
		link.confirm(pairs{{symbol("com.microsoft:session-filter"), described{0x137000000C, session}}}, pairs{{symbol("com.microsoft:locked-until-utc"), until}})
	}
}

// loseLock takes a session from its receiver, as if the lock had expired.
func (b *sessionBroker) loseLock(session string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if link := b.locks[session]; link != nil {
		link.refuse("com.microsoft:session-lock-lost", "The session lock has expired on the MessageSession.")
		link.release()
	}
}

func (c *peerConn) serve() {
	defer c.c.Close()
	defer c.release(func(*peerLink) bool { return true })
	var protocol [8]byte
	for {
		if _, err := io.ReadFull(c.c, protocol[:]); err != nil {
			return
		}
		if _, err := c.c.Write(protocol[:]); err != nil || protocol[4] == 0 {
			break
		}
		c.write(&wireFrame{sasl: true, code: 0x40, fields: []any{symbol("ANONYMOUS")}})
		if _, err := readFrame(c.c); err != nil {
			return
		}
		c.write(&wireFrame{sasl: true, code: 0x44, fields: []any{uint8(0)}})
	}
	for {
		f, err := readFrame(c.c)
		if err != nil {
			return
		}
		c.b.mu.Lock()
		c.handle(f)
		alarm := c.b.alarm
		c.b.mu.Unlock()
		if f.code == 0x14 && alarm != nil {
			<-alarm
		}
	}
}

func (c *peerConn) write(f *wireFrame) { _, _ = c.c.Write(f.bytes()) } // a lost connection ends serve

// beat sends heartbeats until the connection ends.
func (c *peerConn) beat() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for range tick.C {
		if _, err := c.c.Write([]byte{0, 0, 0, 8, 2, 0, 0, 0}); err != nil {
			return
		}
	}
}

// release frees the locks of links that are gone.
func (c *peerConn) release(gone func(*peerLink) bool) {
	c.b.mu.Lock()
	defer c.b.mu.Unlock()
	c.releaseLocked(gone)
}

func (c *peerConn) releaseLocked(gone func(*peerLink) bool) {
	for _, link := range c.links {
		if gone(link) {
			link.release()
		}
	}
	c.links = slices.DeleteFunc(c.links, gone)
}

func (c *peerConn) handle(f *wireFrame) {
	reply := func(code uint64, fields ...any) {
		c.write(&wireFrame{channel: f.channel, code: code, fields: fields})
	}
	on := func(handle uint32) func(*peerLink) bool {
		return func(l *peerLink) bool { return l.attach.channel == f.channel && l.attach.number(1) == handle }
	}
	find := func(handle uint32) *peerLink {
		if i := slices.IndexFunc(c.links, on(handle)); i >= 0 {
			return c.links[i]
		}
		return nil
	}
	switch f.code {
	case 0x10: // open
		if c.b.rabbit == "" {
			reply(0x10, "peer")
			return
		}
		properties := pairs{{symbol("product"), "RabbitMQ"}, {symbol("version"), c.b.rabbit}}
		reply(0x10, "peer", nil, nil, nil, nil, nil, nil, nil, nil, properties)
	case 0x11: // begin
		if c.sessions++; c.sessions > 1 && c.b.oneSession {
			c.c.Close()
			return
		}
		if !c.neverBegins {
			reply(0x11, f.channel, uint32(0), c.b.window, uint32(5000), uint32(255))
		}
	case 0x12:
		c.attach(f)
	case 0x13: // flow
		if link := find(f.number(4)); link != nil && f.field(4) != nil {
			link.limit = f.number(5) + f.number(6)
			if c.b.plain && link.attach.flag(2) && f.number(6) > 0 && !strings.HasSuffix(link.address, "$management") {
				c.b.locks[plainSession], link.session = link, plainSession
			}
			link.pump()
			if f.flag(8) { // drain
				link.limit = link.sent
				reply(0x13, uint32(0), uint32(5000), c.deliveries[f.channel], uint32(5000), f.number(4), link.sent, uint32(0), uint32(0), true)
			}
		}
	case 0x14:
		if link := find(f.number(0)); link != nil {
			link.take(f)
		}
	case 0x15: // disposition
		state, _ := f.field(4).(described)
		answer := described{state.code, []any{}}
		for id := f.number(1); id <= max(f.number(1), f.number(2)); id++ {
			if !c.settle(f, id) && c.b.plain {
				answer = described{0x25, []any{described{0x1d, []any{symbol("com.microsoft:message-lock-lost"), "The lock supplied is invalid."}}}}
			}
		}
		reply(0x15, false, f.number(1), f.number(1), true, answer)
	case 0x16: // detach
		if find(f.number(0)) != nil {
			c.releaseLocked(on(f.number(0)))
			closed := any(true)
			if c.b.rabbit != "" {
				closed = nil // RabbitMQ 3 leaves it out
			}
			reply(0x16, f.number(0), closed, nil)
		} else {
			c.b.detached++
		}
	case 0x17: // end
		c.releaseLocked(func(l *peerLink) bool { return l.attach.channel == f.channel })
		if !c.neverEnds {
			reply(0x17)
		}
	case 0x18: // close
		reply(0x18)
	}
}

// settle removes an accepted message or requeues a released one. It reports whether the message
// was in flight.
func (c *peerConn) settle(f *wireFrame, id uint32) bool {
	state, _ := f.field(4).(described)
	for _, link := range c.links {
		if link.attach.channel != f.channel || link.session == "" {
			continue
		}
		all := c.b.messages[link.session]
		i := slices.IndexFunc(all, func(m *peerMessage) bool { return m.out && m.id == id })
		if i < 0 {
			continue
		}
		if state.code == 0x26 { // released
			all[i].out = false
			link.pump()
			return true
		}
		c.b.messages[link.session] = slices.Delete(all, i, i+1)
		return true
	}
	return false
}

func (c *peerConn) attach(f *wireFrame) {
	end := 6 // target of a link to the broker
	receives := f.flag(2)
	if receives {
		end = 5
	}
	terminus, _ := f.field(end).(described)
	fields, _ := terminus.value.([]any)
	link := &peerLink{conn: c, attach: f}
	link.address, _ = (&wireFrame{fields: fields}).field(0).(string)
	c.links = append(c.links, link)
	filter, _ := (&wireFrame{fields: fields}).field(7).(pairs)
	switch {
	case !receives:
		link.confirm(nil, nil)
		c.write(&wireFrame{channel: f.channel, code: 0x13, fields: []any{
			uint32(0), c.b.window, c.deliveries[f.channel], uint32(5000), f.number(1), uint32(0), c.b.credit,
		}})
	case c.b.plain || strings.HasSuffix(link.address, "$management"):
		link.confirm(nil, nil)
	case filter.get(symbol("com.microsoft:session-filter")) == nil:
		link.refuse("amqp:not-allowed", "It is not possible for an entity that requires sessions to create a non-sessionful message receiver.")
	default:
		c.b.waiting = append(c.b.waiting, link)
		c.b.grant()
		time.AfterFunc(c.b.wait, func() {
			c.b.mu.Lock()
			defer c.b.mu.Unlock()
			if i := slices.Index(c.b.waiting, link); i >= 0 {
				c.b.waiting = slices.Delete(c.b.waiting, i, i+1)
				link.refuse("com.microsoft:timeout", "The operation did not complete within the allotted timeout.")
			}
		})
	}
}

func (l *peerLink) write(code uint64, payload []byte, fields ...any) {
	l.conn.write(&wireFrame{channel: l.attach.channel, code: code, fields: fields, payload: payload})
}

// confirm answers the attach.
func (l *peerLink) confirm(filter, properties pairs) {
	mode := func(i int) any {
		if l.attach.field(i) == nil || i == 4 && l.conn.b.settlesFirst {
			return nil
		}
		return uint8(l.attach.number(i))
	}
	source := []any{l.address}
	if filter != nil {
		source = append(source, nil, nil, nil, nil, nil, nil, filter)
	}
	fields := []any{
		l.attach.field(0), l.attach.number(1), !l.attach.flag(2), mode(3), mode(4),
		described{0x28, source}, described{0x29, []any{l.address}}, nil, nil, uint32(0), uint64(1 << 20),
	}
	if properties != nil {
		fields = append(fields, nil, nil, properties)
	}
	l.write(0x12, nil, fields...)
}

// refuse detaches a link with an error, whether or not its attach was answered.
func (l *peerLink) refuse(condition, text string) {
	if l.session == "" {
		l.write(0x12, nil, l.attach.field(0), l.attach.number(1), false, nil, nil, nil, nil, nil, nil, uint32(0))
	}
	l.write(0x16, nil, l.attach.number(1), true, described{0x1d, []any{symbol(condition), text}})
	l.conn.links = slices.DeleteFunc(l.conn.links, func(one *peerLink) bool { return one == l }) // its detach needs no answer
}

// release unlocks the link's session and requeues its messages.
func (l *peerLink) release() {
	l.conn.b.waiting = slices.DeleteFunc(l.conn.b.waiting, func(w *peerLink) bool { return w == l })
	if l.session == "" {
		return
	}
	delete(l.conn.b.locks, l.session)
	for _, m := range l.conn.b.messages[l.session] {
		m.out = m.out && l.conn.b.keepsLocks
	}
	l.session = ""
	l.conn.b.grant()
}

// pump sends as many messages as the credit allows.
func (l *peerLink) pump() {
	send := func(data []byte) uint32 {
		id := l.conn.deliveries[l.attach.channel]
		l.conn.deliveries[l.attach.channel]++
		l.sent++
		l.write(0x14, data, l.attach.number(1), id, lockTag(id), uint32(0), false, false)
		return id
	}
	for ; l.sent < l.limit && len(l.answers) > 0; l.answers = l.answers[1:] {
		send(l.answers[0])
	}
	if l.session == "" {
		return
	}
	for _, m := range l.conn.b.messages[l.session] {
		if l.sent < l.limit && !m.out {
			m.out = true
			m.id = send(m.data)
		}
	}
}

// lockTag returns a delivery tag, which doubles as the lock token.
func lockTag(id uint32) []byte { return append(make([]byte, 15), byte(id)) }

// renew returns the status code for a request to renew these locks.
func (b *sessionBroker) renew(tokens []amqp.UUID) (code int32) {
	for _, token := range tokens {
		held := func(m *peerMessage) bool { return m.out && byte(m.id) == token[15] }
		if !slices.ContainsFunc(b.messages[plainSession], held) {
			return 410
		}
	}
	return 200
}

// take handles a message from the client, either for the queue or for the management node.
func (l *peerLink) take(f *wireFrame) {
	var m amqp.Message
	if err := m.UnmarshalBinary(f.payload); err != nil {
		l.conn.b.t.Errorf("message to %s: %v", l.address, err)
		return
	}
	management, b := strings.HasSuffix(l.address, "$management"), l.conn.b
	switch {
	case !management && b.detach != nil:
		l.write(0x16, nil, l.attach.number(1), true, *b.detach)
		l.conn.links = slices.DeleteFunc(l.conn.links, func(one *peerLink) bool { return one == l })
		return
	case !management && b.outcome != nil:
		l.write(0x15, nil, true, f.number(1), f.number(1), true, *b.outcome)
		return
	}
	l.write(0x15, nil, true, f.number(1), f.number(1), true, described{0x24, []any{}})
	if strings.HasSuffix(l.address, "fairlead.nowhere") {
		return
	}
	if !management {
		session := plainSession
		if m.Properties.GroupID != nil {
			session = *m.Properties.GroupID
		}
		b.putLocked(session, f.payload)
		return
	}
	code := int32(200)
	holds := func(one *peerLink) bool {
		return one.session != "" && one.attach.field(0) == m.ApplicationProperties["associated-link-name"]
	}
	if !slices.ContainsFunc(l.conn.links, holds) {
		code = 400
		delete(m.ApplicationProperties, "operation")
	}
	switch m.ApplicationProperties["operation"] {
	case "com.microsoft:renew-session-lock":
		b.renewals++
	case "com.microsoft:renew-lock":
		body, _ := m.Value.(map[string]any)
		tokens, _ := body["lock-tokens"].([]amqp.UUID)
		if code = b.renew(tokens); code == 200 {
			b.renewals += len(tokens)
		}
	}
	answer := &amqp.Message{ApplicationProperties: map[string]any{"statusCode": code}}
	data, err := answer.MarshalBinary()
	if err != nil {
		l.conn.b.t.Error(err)
	}
	for _, to := range l.conn.links {
		if to.attach.channel == f.channel && to.attach.flag(2) {
			to.answers = append(to.answers, data)
			to.pump()
		}
	}
}
