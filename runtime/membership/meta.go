package membership

import (
	"errors"
	"fmt"
	"math"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/encoding/protowire"
)

// Meta is the metadata that a node gossips. memberlist limits it to 512 bytes; larger data
// belongs in the ledger.
type Meta struct {
	// Incarnation is new at every start. Without it, other nodes would not notice a quick
	// restart.
	Incarnation string
	// ClusterAddress is the address of the node's cluster port.
	ClusterAddress string
	Role           string
	Version        string
	// Expect is the setting cluster.bootstrap_expect.
	Expect int
	// HasState is set if the node's data directory has been part of a cluster.
	HasState bool
	Draining bool
	// ClusterID is the ID of the node's cluster; empty if the node has never belonged to
	// one.
	ClusterID string
	// Disk is the ID of the disk that holds the node's ledger replica.
	Disk string
	// Burdened is set if the node is too overloaded to start everything that it owns.
	Burdened bool
	// QueueAddress is the peer address of the node's queue server, if it has one.
	QueueAddress string
	// QueueDisk is the ID of the disk that holds the node's queues. It defaults to Disk.
	QueueDisk string
	// OS is the node's operating system, as in runtime.GOOS.
	OS string

	leaving bool // the node is leaving; set by Leave
}

const metaFormat = 1

// check rejects oversized metadata, which would make memberlist panic.
func (m Meta) check() error {
	if n := len(m.encode(math.MaxInt)); n > memberlist.MetaMaxSize {
		return fmt.Errorf("node metadata is %d bytes long, but gossip allows only %d; shorten the cluster address (listen.cluster)", n, memberlist.MetaMaxSize)
	}
	return nil
}

func (m Meta) encode(limit int) []byte {
	b := []byte{metaFormat}
	text := func(field protowire.Number, s string) {
		if s != "" {
			b = protowire.AppendTag(b, field, protowire.BytesType)
			b = protowire.AppendString(b, s)
		}
	}
	number := func(field protowire.Number, v uint64) {
		if v != 0 {
			b = protowire.AppendTag(b, field, protowire.VarintType)
			b = protowire.AppendVarint(b, v)
		}
	}
	text(1, m.Incarnation)
	text(2, m.ClusterAddress)
	text(3, m.Role)
	text(4, m.Version)
	number(5, uint64(max(m.Expect, 0)))
	number(6, protowire.EncodeBool(m.HasState))
	number(7, protowire.EncodeBool(m.Draining))
	number(8, protowire.EncodeBool(m.leaving))
	text(9, m.ClusterID)
	text(10, m.Disk)
	number(11, protowire.EncodeBool(m.Burdened))
	text(12, m.QueueAddress)
	text(13, m.QueueDisk)
	text(20, m.OS)
	if len(b) > limit {
		return b[:1] // prevented by check: memberlist would panic
	}
	return b
}

func decodeMeta(b []byte) (m Meta, err error) {
	if len(b) == 0 || b[0] != metaFormat {
		return m, errors.New("unknown node metadata format")
	}
	for b = b[1:]; len(b) > 0; {
		field, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return m, fmt.Errorf("node metadata: %w", protowire.ParseError(n))
		}
		b = b[n:]
		var text string
		var v uint64
		switch kind {
		case protowire.BytesType:
			text, n = protowire.ConsumeString(b)
		case protowire.VarintType:
			v, n = protowire.ConsumeVarint(b)
		default:
			n = protowire.ConsumeFieldValue(field, kind, b)
		}
		if n < 0 {
			return m, fmt.Errorf("node metadata: %w", protowire.ParseError(n))
		}
		b = b[n:]
		switch field {
		case 1:
			m.Incarnation = text
		case 2:
			m.ClusterAddress = text
		case 3:
			m.Role = text
		case 4:
			m.Version = text
		case 5:
			m.Expect = int(min(v, math.MaxInt)) // clamp, so that no input can make it negative
		case 6:
			m.HasState = protowire.DecodeBool(v)
		case 7:
			m.Draining = protowire.DecodeBool(v)
		case 8:
			m.leaving = protowire.DecodeBool(v)
		case 9:
			m.ClusterID = text
		case 10:
			m.Disk = text
		case 11:
			m.Burdened = protowire.DecodeBool(v)
		case 12:
			m.QueueAddress = text
		case 13:
			m.QueueDisk = text
		case 20:
			m.OS = text
		}
	}
	return m, nil
}
