package main

import "io"

const (
	// packetSize is the data size that every server supports in one packet.
	packetSize = 32 << 10
	// pieceSize is the size of one read call to the library, which sends the requests for that
	// call in order. Smaller concurrent calls would be reordered and make the server read its
	// disk randomly.
	pieceSize = 8 * packetSize
	// beyondSize is how much is requested past the listed size, to check that the file ends there.
	beyondSize = 4 << 10
	// readAhead is the amount of data in flight, which hides latency. It equals the window that
	// the SSH library grants the server.
	readAhead = 8 * pieceSize
)

// download reads a file with read-ahead. It is not safe for concurrent use.
type download struct {
	*file
	size   int64    // as listed
	coming []*piece // in order; the first may be partly consumed
	asked  int64    // offset up to which data was requested
	n      int64    // offset up to which data was consumed
	ended  bool     // the server reported EOF
}

// piece is a requested part of the file.
type piece struct {
	done chan struct{} // closed once the other fields are set
	data []byte
	last bool // the file ends in this piece
	err  error
}

// Read implements [io.Reader].
func (d *download) Read(p []byte) (n int, err error) {
	for n == 0 && len(p) > 0 {
		if d.ended {
			return 0, io.EOF
		}
		d.ask()
		first := d.coming[0]
		<-first.done
		if first.err != nil {
			return 0, classify(first.err)
		}
		n = copy(p, first.data)
		d.n += int64(n)
		if first.data = first.data[n:]; len(first.data) == 0 {
			d.coming, d.ended = d.coming[1:], first.last
		}
	}
	return n, nil
}

// ask issues read-ahead requests up to the listed size, plus one beyond it. It requests more
// only after that one shows that the file is longer.
func (d *download) ask() {
	for d.asked-d.n < readAhead {
		length := int64(pieceSize)
		switch {
		case d.asked < d.size:
			length = min(length, d.size-d.asked)
		case d.asked == d.size:
			length = beyondSize
		case d.n <= d.size:
			return
		}
		p, remote, at := &piece{done: make(chan struct{}), data: make([]byte, length)}, d.File, d.asked
		go func() {
			defer close(p.done)
			p.err = p.read(remote, at)
		}()
		d.coming = append(d.coming, p)
		d.asked += length
	}
}

// read fills the piece from offset at, stopping at EOF. Servers may return short reads.
func (p *piece) read(f io.ReaderAt, at int64) error {
	for have := 0; have < len(p.data); {
		n, err := f.ReadAt(p.data[have:], at+int64(have))
		have += n
		switch {
		case n == 0 && isEndOfFile(err):
			p.data, p.last = p.data[:have], true
			return nil
		case err != nil && !isEndOfFile(err):
			return err
		}
	}
	return nil
}

// isEndOfFile reports whether the server signaled EOF. The error from a broken connection also
// wraps io.EOF, but does not mean that the file has ended.
func isEndOfFile(err error) bool {
	return err == io.EOF //nolint:errorlint // a wrapped io.EOF means a broken connection
}

// Close waits for all requested pieces, because a request on a closed file would end the connection
// for all its operations.
func (d *download) Close() error {
	for _, p := range d.coming {
		<-p.done
	}
	return d.file.Close()
}
