package popd

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// do executes one command. An error ends the session.
func (c *session) do(command, argument string) error {
	switch {
	case command == "CAPA" && !c.s.cfg.WithoutCAPA:
		return c.multi("capabilities", []byte(strings.Join(c.capabilities(), "\r\n")))
	case command == "QUIT":
		return c.quit()
	case !c.login:
		return c.authorize(command, argument)
	}
	return c.transact(command, argument)
}

func (c *session) capabilities() []string {
	caps := append([]string{"RESP-CODES", "AUTH-RESP-CODE"}, c.s.cfg.Capabilities...)
	if !c.s.cfg.WithoutPipelining {
		caps = append(caps, "PIPELINING")
	}
	if !c.s.cfg.WithoutUIDL {
		caps = append(caps, "UIDL")
	}
	if c.s.cfg.LoginDelay > 0 {
		caps = append(caps, fmt.Sprintf("LOGIN-DELAY %d", c.s.cfg.LoginDelay/time.Second))
	}
	if c.s.cfg.TLS == STLS && !c.tls {
		return append(caps, "STLS")
	}
	if c.s.cfg.Token != nil {
		return append(caps, "SASL XOAUTH2 OAUTHBEARER")
	}
	caps = append(caps, "USER")
	if !c.s.cfg.WithoutSASL {
		caps = append(caps, "SASL PLAIN")
	}
	return caps
}

// authorize handles commands in the AUTHORIZATION state, before login.
func (c *session) authorize(command, argument string) error {
	if command == "STLS" && c.s.cfg.TLS == STLS && !c.tls {
		if err := c.ok("begin TLS"); err != nil {
			return err
		}
		return c.encrypt()
	}
	if c.s.cfg.TLS == STLS && !c.tls {
		return c.err("[AUTH] use STLS before logging in")
	}
	if c.s.cfg.Token != nil {
		mechanism, _, _ := strings.Cut(strings.ToUpper(argument), " ")
		if command != "AUTH" || mechanism != "XOAUTH2" && mechanism != "OAUTHBEARER" {
			return c.err("[AUTH] log in with a token")
		}
		return c.token(mechanism)
	}
	switch command {
	case "USER":
		c.user = argument
		return c.ok("send the password")
	case "PASS":
		return c.enter(c.checkPassword(c.user, argument))
	case "APOP":
		user, digest, _ := strings.Cut(argument, " ")
		if c.stamp == "" {
			return c.err("APOP is not supported")
		}
		return c.enter(c.checkDigest(user, digest))
	case "AUTH":
		mechanism, initial, _ := strings.Cut(argument, " ")
		if c.s.cfg.WithoutSASL || !strings.EqualFold(mechanism, "PLAIN") {
			return c.err("unknown mechanism")
		}
		return c.plain(initial)
	}
	return c.err("unknown command, or login required")
}

func (c *session) enter(right bool) error {
	if !right {
		return c.err("[AUTH] wrong user or password")
	}
	opened, early := c.s.drop.open(c.s.cfg.LoginDelay)
	if early {
		return c.err("[LOGIN-DELAY] too soon after the previous login")
	}
	if !opened {
		return c.err("[IN-USE] another session holds the maildrop")
	}
	c.login, c.mails = true, c.s.drop.snapshot()
	return c.ok(fmt.Sprintf("%d messages", len(c.mails)))
}

// transact handles commands in the TRANSACTION state, after login.
func (c *session) transact(command, argument string) error {
	switch command {
	case "NOOP":
		return c.ok("")
	case "RSET":
		clear(c.deleted)
		return c.ok("")
	case "STAT":
		n, size := 0, 0
		c.each(func(_ int, m mail) { n++; size += len(m.content) })
		return c.ok(fmt.Sprintf("%d %d", n, size))
	case "LIST":
		return c.list(argument, func(m mail) string { return strconv.Itoa(len(m.content)) })
	case "UIDL":
		if !c.s.cfg.WithoutUIDL {
			return c.list(argument, func(m mail) string { return m.uidl })
		}
	case "RETR", "DELE":
		return c.one(command, argument)
	case "TOP": // headers only
		if _, m, err := c.find(strings.TrimSuffix(argument, " 0")); err == nil {
			head, _, _ := bytes.Cut(m.content, []byte("\r\n\r\n"))
			return c.multi("header follows", append(bytes.Clone(head), "\r\n\r\n"...))
		}
		return c.err("usage: TOP NUMBER 0")
	}
	return c.err("unknown command")
}

// each visits the messages that are not marked as deleted.
func (c *session) each(f func(number int, m mail)) {
	for i, m := range c.mails {
		if !c.deleted[i] {
			f(i+1, m)
		}
	}
}

func (c *session) list(argument string, say func(mail) string) error {
	if argument != "" {
		i, m, err := c.find(argument)
		if err != nil {
			return c.err(err.Error())
		}
		return c.ok(fmt.Sprintf("%d %s", i+1, say(m)))
	}
	var b strings.Builder
	c.each(func(number int, m mail) { fmt.Fprintf(&b, "%d %s\r\n", number, say(m)) })
	return c.multi("list follows", []byte(b.String()))
}

func (c *session) find(argument string) (int, mail, error) {
	n, err := strconv.Atoi(argument)
	if err != nil || n < 1 || n > len(c.mails) || c.deleted[n-1] {
		return 0, mail{}, fmt.Errorf("no message %.20q", argument)
	}
	return n - 1, c.mails[n-1], nil
}

func (c *session) one(command, argument string) error {
	i, m, err := c.find(argument)
	if err != nil {
		return c.err(err.Error())
	}
	if command == "DELE" {
		c.deleted[i] = true
		return c.ok("marked")
	}
	if !c.s.drop.has(m.uidl) {
		return c.err("message was expunged")
	}
	return c.multi(fmt.Sprintf("%d octets", len(m.content)), m.content)
}

// quit enters the UPDATE state, the only place where messages are deleted.
func (c *session) quit() error {
	for i := range c.deleted {
		c.s.drop.remove(c.mails[i].uidl)
	}
	if c.login {
		// Unlock before replying, so that a client can log in again as soon as it has the reply.
		c.s.drop.unlock()
		c.login = false
	}
	if err := c.ok("bye"); err != nil {
		return err
	}
	return errEnd
}
