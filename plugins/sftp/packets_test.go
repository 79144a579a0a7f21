package main

import (
	"encoding/binary"
	"io"
	"sync"
)

// Packets, flags and errors of the protocol (draft-ietf-secsh-filexfer-02, sections 3, 5
// and 7).
const (
	packetVersion, packetRemove, packetRename     = 2, 13, 18
	packetStatus, packetName, packetAttrs         = 101, 104, 105
	attrSize, attrIDs, attrMode, attrTime         = 1, 2, 4, 8
	statusDenied, statusFailure, statusNotOffered = 3, 4, 8
)

// meddling makes the server fail the requests for which answer returns a nonzero status code,
// and passes the real server's replies through change.
func meddling(answer func(request []byte) uint32, change func(said []byte) []byte) func(*testServer) {
	return func(s *testServer) {
		s.wrap = func(c io.ReadWriteCloser) io.ReadWriteCloser {
			return &meddler{ReadWriteCloser: c, answer: answer, change: change}
		}
	}
}

// meddler is an SFTP channel as the server sees it, packet by packet.
type meddler struct {
	io.ReadWriteCloser
	answer func(request []byte) uint32
	change func(said []byte) []byte

	heard []byte // buffered for the server
	mu    sync.Mutex
	said  []byte // an incomplete packet from the server
}

// Read implements io.Reader.
func (m *meddler) Read(p []byte) (int, error) {
	for len(m.heard) == 0 {
		packet := make([]byte, 4)
		if _, err := io.ReadFull(m.ReadWriteCloser, packet); err != nil {
			return 0, err
		}
		packet = append(packet, make([]byte, binary.BigEndian.Uint32(packet))...)
		if _, err := io.ReadFull(m.ReadWriteCloser, packet[4:]); err != nil {
			return 0, err
		}
		if m.answer != nil {
			if code := m.answer(packet[4:]); code != 0 {
				reply := append([]byte{packetStatus}, packet[5:9]...)
				reply = binary.BigEndian.AppendUint32(reply, code)
				if err := m.say(append(reply, make([]byte, 8)...)); err != nil { // empty message and language tag
					return 0, err
				}
				continue
			}
		}
		m.heard = packet
	}
	n := copy(p, m.heard)
	m.heard = m.heard[n:]
	return n, nil
}

func (m *meddler) say(packet []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.sayLocked(packet)
}

func (m *meddler) sayLocked(packet []byte) error {
	_, err := m.ReadWriteCloser.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(packet))), packet...))
	return err
}

// Write implements io.Writer.
func (m *meddler) Write(p []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.said = append(m.said, p...)
	for len(m.said) >= 4 {
		end := 4 + int(binary.BigEndian.Uint32(m.said))
		if len(m.said) < end {
			break
		}
		packet := m.said[4:end]
		if m.change != nil {
			packet = m.change(packet)
		}
		if err := m.sayLocked(packet); err != nil {
			return 0, err
		}
		m.said = m.said[end:]
	}
	return len(p), nil
}

// names returns the paths in a request that contains only paths.
func names(request []byte) (all []string) {
	for rest := request[5:]; len(rest) > 0; {
		end := 4 + binary.BigEndian.Uint32(rest)
		all, rest = append(all, string(rest[4:end])), rest[end:]
	}
	return all
}
