package transport

import (
	"net"
	"testing"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"
)

func TestUnsentBytesAreLimitedOnBothSides(t *testing.T) {
	a, b := listen(t, nil), listen(t, nil)
	out, err := a.raft.Dial(raft.ServerAddress(b.address()), patience)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	in, err := b.raft.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	for side, conn := range map[string]net.Conn{"caller": out, "called": in} {
		raw, err := conn.(*tracked).Conn.(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		var got int
		if e := raw.Control(func(fd uintptr) {
			got, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT)
		}); e != nil || err != nil {
			t.Fatal(e, err)
		}
		if got != maxUnsent {
			t.Errorf("%s: up to %d bytes wait, want %d", side, got, maxUnsent)
		}
	}
}

func TestSetWriteBufferOnTLSConnection(t *testing.T) {
	ca := newAuthority(t)
	a, b := listen(t, ca.node(t)), listen(t, ca.node(t))
	out, err := a.raft.Dial(raft.ServerAddress(b.address()), patience)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	conn := out.(*tracked)
	if err := conn.SetWriteBuffer(20_000); err != nil {
		t.Fatal(err)
	}
	raw, err := conn.Conn.(interface{ NetConn() net.Conn }).NetConn().(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var got int
	if e := raw.Control(func(fd uintptr) {
		got, err = unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUF)
	}); e != nil || err != nil {
		t.Fatal(e, err)
	}
	if got != 40_000 { // the system doubles the value
		t.Errorf("buffer of %d bytes, want 40000", got)
	}
}
