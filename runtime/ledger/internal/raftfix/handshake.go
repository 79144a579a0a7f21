package raftfix

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft's requests identify neither their recipient nor their cluster, and a follower accepts
// entries from any sender with a higher term. Each raft connection therefore starts with a
// handshake that identifies both. A node closes the connection if it is not the intended
// recipient or belongs to another cluster. Without the handshake, a leader would mistake a node
// that returns with a new disk for the old server, and nodes of a cluster that a recovery has
// replaced could overwrite the recovered ledger.

// handshake is the caller's first message. An ID that the caller does not know is empty.
type handshake struct{ cluster, from, to string }

// maxHandshake is the maximum size of a handshake, in bytes.
const maxHandshake = 1024

func (h handshake) encode() ([]byte, error) {
	text := strings.Join([]string{h.cluster, h.from, h.to}, "\n")
	if len(text) > maxHandshake {
		return nil, fmt.Errorf("handshake is %d bytes long; the limit is %d", len(text), maxHandshake)
	}
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...), nil
}

func readHandshake(r io.Reader) (handshake, error) {
	var size [2]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return handshake{}, err
	}
	n := int(binary.BigEndian.Uint16(size[:]))
	if n > maxHandshake {
		return handshake{}, fmt.Errorf("handshake is %d bytes long; the limit is %d", n, maxHandshake)
	}
	text := make([]byte, n)
	if _, err := io.ReadFull(r, text); err != nil {
		return handshake{}, err
	}
	part := strings.Split(string(text), "\n")
	if len(part) != 3 {
		return handshake{}, errors.New("malformed handshake")
	}
	return handshake{part[0], part[1], part[2]}, nil
}

// handshakeLayer adds the handshake to the connections of raft's stream layer.
type handshakeLayer struct {
	raft.StreamLayer
	cfg *NetworkConfig
}

// Dial implements raft.StreamLayer.
func (g *handshakeLayer) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	at, to, _ := strings.Cut(string(target), "#")
	data, err := handshake{g.cfg.ClusterID(), string(g.cfg.Self), to}.encode()
	if err != nil {
		return nil, err
	}
	conn, err := g.StreamLayer.Dial(raft.ServerAddress(at), timeout)
	if err != nil {
		return nil, err
	}
	err = conn.SetWriteDeadline(time.Now().Add(timeout))
	if err == nil {
		_, err = conn.Write(data)
	}
	if err == nil {
		err = conn.SetWriteDeadline(time.Time{})
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return newProgressConn(conn, maxInTransit(g.cfg.Heartbeat)), nil
}

// Accept implements raft.StreamLayer. The handshake is deferred to the first Read, which runs in
// the connection's own goroutine.
func (g *handshakeLayer) Accept() (net.Conn, error) {
	conn, err := g.StreamLayer.Accept()
	if err != nil {
		return nil, err
	}
	return &acceptedConn{Conn: conn, cfg: g.cfg}, nil
}

// acceptedConn is a connection from a peer.
type acceptedConn struct {
	net.Conn
	cfg    *NetworkConfig
	once   sync.Once
	caller handshake
	err    error
	// midRequest is set if bytes were read since the last response. Raft responds to each
	// request before it reads the next one.
	midRequest bool
}

// Write implements net.Conn.
func (c *acceptedConn) Write(b []byte) (int, error) {
	c.midRequest = false
	return c.Conn.Write(b)
}

// Read implements net.Conn. If the peer's requests are not meant for this node, Read returns
// io.EOF, after which raft closes the connection without an error message.
func (c *acceptedConn) Read(b []byte) (int, error) {
	c.once.Do(func() { c.caller, c.err = readHandshake(c.Conn) })
	if c.err != nil {
		return 0, c.err
	}
	// Check on every call: this node may have learned its cluster ID since the last Read.
	if why := c.refusalReason(); why != "" {
		c.cfg.OnRefused(raft.ServerID(c.caller.from), why)
		return 0, io.EOF
	}
	if c.caller.cluster != "" && c.cfg.ClusterID() == "" {
		c.cfg.OnCluster(c.caller.cluster)
	}
	// Raft blocks while it receives a snapshot. A leader that stalls midway must not prevent
	// this node from electing a new one.
	var until time.Time
	if c.midRequest {
		until = time.Now().Add(idleLimit)
	}
	if err := c.SetReadDeadline(until); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(b)
	c.midRequest = c.midRequest || n > 0
	return n, err
}

func (c *acceptedConn) refusalReason() string {
	mine := c.cfg.ClusterID()
	bothKnown := c.caller.cluster != "" && mine != ""
	switch {
	case c.caller.to != string(c.cfg.Self):
		return "the requests are addressed to a different disk ID: this node's disk was replaced, it has another node's previous address, or two nodes have the same name"
	case bothKnown && c.caller.cluster != mine:
		return "it belongs to another cluster with the same name (" + c.caller.cluster + "; this cluster is " + mine + "): compare `fairlead status` on both nodes, then stop the cluster that is not in use or change its cluster.name"
	}
	return ""
}
