package natsstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// consumerHeader is the magic number and the format version of a consumer's state.
const consumerHeader = "\x16\x02"

// Consumer is a consumer's position, in the stream's sequence numbers. Even NATS's snapshots lack it:
// in a cluster, they rewind a consumer to its oldest unacknowledged message.
type Consumer struct {
	Delivered uint64
	// Pending has the delivered messages that are not acknowledged, in ascending order.
	Pending []uint64
}

func (d Dir) consumerDir(stream, name string) string {
	return filepath.Join(d.StreamDir(filepath.Base(stream)), "obs", filepath.Base(name))
}

// HasConsumer reports whether this server has a replica of a consumer.
func (d Dir) HasConsumer(stream, name string) bool { return exists(d.consumerDir(stream, name)) }

// Consumer reads a consumer's position. A running server saves it up to ten times a second.
func (d Dir) Consumer(stream, name string) (Consumer, error) {
	data, err := os.ReadFile(filepath.Join(d.consumerDir(stream, name), "o.dat"))
	if err != nil {
		return Consumer{}, err
	}
	return decodeConsumer(data)
}

// decodeConsumer reads the varints that follow the header. It skips times, and the numbers that count
// the consumer's deliveries.
func decodeConsumer(data []byte) (c Consumer, err error) {
	data, ok := bytes.CutPrefix(data, []byte(consumerHeader))
	if !ok {
		return c, errors.New("the consumer's state has an unknown format")
	}
	r := bytes.NewReader(data)
	next := func() (n uint64) {
		if err == nil {
			n, err = binary.ReadUvarint(r)
		}
		return n
	}
	next() // acknowledged deliveries
	floor := next()
	next() // all deliveries
	c.Delivered = next()
	count := next()
	if count > 0 {
		next() // base time
	}
	for ; count > 0 && err == nil; count-- {
		c.Pending = append(c.Pending, floor+next())
		next() // delivery
		next() // time
	}
	slices.Sort(c.Pending)
	return c, err
}
