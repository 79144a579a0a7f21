package transform

import (
	"encoding/gob"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/jq"
)

// init turns the process into a worker if it was started as one. Doing this here covers every
// program that links the step, including tests.
func init() {
	if len(os.Args) != 3 || os.Args[1] != workerArgument {
		return
	}
	time.Local = time.UTC // results must not depend on the node
	go func() {           // init is locked to the main thread, which slows scheduling
		fmt.Fprintln(os.Stderr, serve(os.Args[2]))
		os.Exit(1)
	}()
	select {}
}

// worker runs jobs. It reads a job's content from the plugin, and writes the output to it.
type worker struct {
	decoder *gob.Decoder
	encoder *gob.Encoder
	// unread is the rest of chunk, and remaining the size of the rest of the content.
	chunk, unread []byte
	remaining     int64
}

// serve runs jobs until the plugin closes the pipe.
func serve(parentPID string) error {
	parent, err := strconv.Atoi(parentPID)
	if err != nil {
		return err
	}
	w := &worker{decoder: gob.NewDecoder(os.Stdin), encoder: gob.NewEncoder(os.Stdout)}
	var c setup
	if err := w.decoder.Decode(&c); err != nil {
		return err
	}
	program, err := jq.Compile(c.Program, c.Options)
	if err != nil {
		return err
	}
	for name, table := range c.Tables {
		if err := program.AddTable(name, table); err != nil {
			return err
		}
	}
	dog, err := startWatchdog(c, parent)
	if err != nil {
		return err
	}
	for err = w.encoder.Encode(true); err == nil; {
		var j job
		if err = w.decoder.Decode(&j); err == nil {
			err = w.run(&records{job: j, layout: layouts[j.Output], program: program, skip: c.Skip, watchdog: dog, output: w, announce: w.announce})
		}
	}
	return err
}

func (w *worker) run(r *records) error {
	if len(r.Batch) > 0 {
		return w.runBatch(r)
	}
	w.unread, w.remaining = r.Head, r.Size
	r.watchdog.resume()
	err := r.transformAll(w)
	r.watchdog.pause()
	last := reply{Done: true, Output: r.pending, Summary: summary{r.counts, r.items, r.note}, Retire: r.watchdog.hasGrown()}
	if err != nil {
		last.Output = nil
		last.Error = asRecordError(err)
	}
	return w.encoder.Encode(last)
}

func (w *worker) announce(e *recordError) error { return w.encoder.Encode(reply{Error: e}) }

func (w *worker) Read(b []byte) (int, error) {
	if w.remaining == 0 {
		return 0, io.EOF
	}
	if len(w.unread) == 0 {
		if err := w.encoder.Encode(reply{More: true}); err != nil {
			return 0, err
		}
		if w.decoder.Decode(&w.chunk) != nil || len(w.chunk) == 0 {
			return 0, io.ErrUnexpectedEOF
		}
		w.unread = w.chunk
	}
	n := copy(b, w.unread)
	w.unread, w.remaining = w.unread[n:], w.remaining-int64(n)
	return n, nil
}

// Write sends chunks, so that the plugin's memory stays flat.
func (w *worker) Write(b []byte) (int, error) {
	for chunk := range slices.Chunk(b, chunkBytes) {
		if err := w.encoder.Encode(reply{Output: chunk}); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}
