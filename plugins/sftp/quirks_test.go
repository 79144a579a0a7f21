package main

import (
	"bytes"
	"encoding/binary"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/fairlead-io/fairlead/sdk"
)

const packetWrite, packetExtended, packetExtendedReply = 6, 200, 201

func TestServersWithFewAlgorithms(t *testing.T) {
	t.Run("group exchange works by default", func(t *testing.T) {
		s := startServer(t, func(s *testServer) { s.cfg.KeyExchanges = []string{ssh.KeyExchangeDHGEXSHA256} })
		list(t, newSource(t, s.props))
	})
	t.Run("older name of curve25519", func(t *testing.T) {
		list(t, newSource(t, with(startServer(t).props, "key_exchanges", []string{curve25519LibSSH})))
	})
	for _, c := range []struct {
		property, name string
		server         ssh.Config
	}{
		{"ciphers", "aes128-cbc", ssh.Config{Ciphers: []string{"3des-cbc", "aes128-cbc"}}},
		{"key_exchanges", "diffie-hellman-group1-sha1", ssh.Config{KeyExchanges: []string{"diffie-hellman-group1-sha1"}}},
	} {
		t.Run("the suggested "+c.property+" work", func(t *testing.T) {
			s := startServer(t, func(s *testServer) { s.cfg.Config = c.server })
			if _, err := newSource(t, s.props).List(testContext(t)); err == nil || !strings.Contains(err.Error(), c.property+": ["+c.name+"]") {
				t.Errorf("got %v, want the setting to add", err)
			}
			list(t, newSource(t, with(s.props, c.property, []string{c.name})))
		})
	}
	t.Run("no usable cipher", func(t *testing.T) {
		hint := connection{}.negotiationHint(&ssh.AlgorithmNegotiationError{What: "client to server cipher", RequestedAlgorithms: []string{"aes256-cbc"}})
		if !strings.Contains(hint, "supports none") {
			t.Errorf("got %q, want the cause", hint)
		}
	})
}

func appendString(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...)
}

func TestAnnouncedExtensionsMayBeUnsupported(t *testing.T) {
	s := startServer(t, meddling(func(request []byte) uint32 {
		if request[0] == packetExtended {
			return statusNotOffered
		}
		return 0
	}, func(said []byte) []byte {
		if said[0] == packetVersion {
			return appendString(appendString(bytes.Clone(said), extSync), "1")
		}
		return said
	}))
	s.write(t, "a", []byte("yesterday's"))
	send(t, newSink(t, with(s.props, "name", "a")), newMessage(t, "today's"))
	if got := s.content(t, "a"); got != "today's" {
		t.Errorf("the file has %q", got)
	}
}

func TestFullDiskPausesThePort(t *testing.T) {
	for _, code := range []uint32{codeQuota, codeNoSpace, statusFailure} {
		for _, ifExists := range []string{"replace", "append"} {
			var full atomic.Bool
			s := startServer(t, meddling(func(request []byte) uint32 {
				if request[0] == packetWrite && full.Load() {
					return code
				}
				return 0
			}, func(said []byte) []byte {
				if said[0] == packetExtendedReply && code == statusFailure {
					clear(said[5+3*8 : 5+5*8]) // the free and available blocks of statvfs
				}
				return said
			}))
			k, m := newSink(t, with(s.props, "name", "a", "if_exists", ifExists)), newMessage(t, "order")
			full.Store(true)
			if err := k.Send(testContext(t), m); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "disk is full") {
				t.Errorf("status %d with %s: got %v, want a pause", code, ifExists, err)
			}
			full.Store(false)
			if send(t, k, m); s.content(t, "a") != "order" {
				t.Errorf("status %d with %s: the file has %q", code, ifExists, s.content(t, "a"))
			}
		}
	}
}

func TestFailingFsyncCanBeDisabled(t *testing.T) {
	s := startServer(t, meddling(func(request []byte) uint32 {
		if request[0] == packetExtended && bytes.Contains(request, []byte(extSync)) {
			return statusFailure
		}
		return 0
	}, func(said []byte) []byte {
		if said[0] == packetVersion {
			return appendString(appendString(bytes.Clone(said), extSync), "1")
		}
		return said
	}))
	m := newMessage(t, "order")
	if err := newSink(t, s.props).Send(testContext(t), m); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "disable_fsync") {
		t.Errorf("got %v, want the port to wait and name the remedy", err)
	}
	send(t, newSink(t, with(s.props, "disable_fsync", true)), m)
}
