package dfs

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"testing"
)

// replayConn discards requests and returns prepared replies.
type replayConn struct {
	net.Conn
	replies io.Reader
}

func (c replayConn) Read(p []byte) (int, error) { return c.replies.Read(p) }
func (replayConn) Write(p []byte) (int, error)  { return len(p), nil }
func (replayConn) Close() error                 { return nil }

func clientWith(k *keys, reply []byte) *Client {
	framed := append(binary.BigEndian.AppendUint32(nil, uint32(len(reply))), reply...)
	return &Client{conn: replayConn{replies: bytes.NewReader(framed)}, keys: k}
}

func ioctlReply(referral []byte) []byte {
	const fixed = 48
	return pack(header{Protocol: protocolID, Size: headerSize, Command: cmdIoctl},
		[32]byte{}, uint32(headerSize+fixed), uint32(len(referral)), uint64(0), referral)
}

func TestAlteredReplyIsRejected(t *testing.T) {
	for _, dialect := range []uint16{0x0210, dialect300, dialect311} {
		k, err := deriveKeys(dialect, make([]byte, 16), nil)
		if err != nil {
			t.Fatal(err)
		}
		reply := ioctlReply(response(`+\fs1\edi`))
		if _, err := clientWith(k, reply).Referral(t.Context(), asked); !errors.Is(err, errBadSignature) {
			t.Errorf("dialect %#x, unsigned: %v", dialect, err)
		}
		k.sign(reply)
		if _, err := clientWith(k, reply).Referral(t.Context(), asked); err != nil {
			t.Errorf("dialect %#x, signed: %v", dialect, err)
		}
		for i := range reply {
			altered := slices.Clone(reply)
			altered[i] ^= 1
			if _, err := clientWith(k, altered).Referral(t.Context(), asked); err == nil || errors.Is(err, ErrNoReferral) {
				t.Errorf("dialect %#x: a change in byte %d was accepted", dialect, i)
			}
		}
	}
}

func FuzzReply(f *testing.F) {
	k, err := deriveKeys(dialect311, make([]byte, 16), nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(ioctlReply(response(`+\fs1\edi`)))
	f.Add(k.seal(ioctlReply(nil), 1))
	for _, command := range []uint16{cmdNegotiate, cmdTreeConnect} {
		f.Add(pack(header{Protocol: protocolID, Command: command}, uint32(0), uint32(dialect311)))
	}
	f.Fuzz(func(t *testing.T, reply []byte) {
		_ = clientWith(nil, reply).negotiate()
		_ = clientWith(nil, reply).connectTree(asked.Root())
		if r, err := clientWith(nil, reply).Referral(t.Context(), asked); err == nil && len(r.Targets) == 0 {
			t.Error("accepted a referral without targets")
		}
		if _, err := clientWith(k, reply).Referral(t.Context(), asked); err == nil {
			t.Error("accepted a reply that the server did not sign")
		}
	})
}
