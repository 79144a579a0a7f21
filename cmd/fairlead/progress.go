package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

const (
	progressInterval = 500 * time.Millisecond
	eraseLine        = "\r\x1b[K"
)

// progressLabels holds the progress text of the commands that are often slow.
var progressLabels = map[string]string{
	"adapter describe":     "Loading adapters",
	"adapter install":      "Building adapters",
	"adapter list":         "Loading adapters",
	"adapter test":         "Running checks",
	"application remove":   "Removing the application",
	"application rollback": "Rolling back",
	"backup":               "Creating the backup",
	"cluster join":         "Joining the cluster",
	"cluster recover":      "Reading the ledger",
	"cluster rotate-keys":  "Rotating certificates and keys",
	"deploy":               "Deploying",
	"doctor":               "Running checks",
	"host drill":           "Running the drill",
	"host move":            "Moving the host",
	"host start":           "Starting the host",
	"host stop":            "Stopping the host",
	"node pprof":           "Collecting the profile",
	"notify test":          "Sending the notification",
	"restore":              "Restoring the backup",
	"secret export":        "Exporting secrets",
	"secret import":        "Importing secrets",
	"validate":             "Validating",
}

func progressLabel(cmd *cobra.Command) string {
	return cmp.Or(progressLabels[pathOf(cmd)], "Waiting for the node")
}

// startProgress shows a status line with the elapsed time on standard error, once the operation has
// run for env.progressAfter. It replaces any earlier line. If detail is not nil, it is called for
// each update and its result is appended.
//
// The line is erased when ctx is canceled or stopProgress is called. Anything that prints must
// call stopProgress first, as c.write and c.stderr do. Only the command's main goroutine may call
// these methods.
func (c *cli) startProgress(ctx context.Context, label string, detail func(context.Context) string) {
	c.stopProgress()
	if c.env.progressAfter == 0 || c.output != "table" {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	c.endProgress = func() { cancel(); <-done }
	// A line that wraps cannot be erased.
	out, start, width := c.env.err, time.Now(), max(cmp.Or(c.newPage().columns, 80)-1, 1)
	go func() {
		defer close(done)
		if !pause.For(ctx, c.env.progressAfter) {
			return
		}
		defer fmt.Fprint(out, eraseLine)
		for text := ""; ; {
			if detail != nil {
				text = detail(ctx)
			}
			line := fmt.Sprintf("%s (%s)%s", label, time.Since(start).Truncate(time.Second), withReason(text))
			fmt.Fprint(out, eraseLine+plaintext.Fit(sanitize(line), width))
			if !pause.For(ctx, progressInterval) {
				return
			}
		}
	}()
}

// stopProgress erases the progress line, if there is one.
func (c *cli) stopProgress() {
	if c.endProgress != nil {
		c.endProgress()
		c.endProgress = nil
	}
}

// warningLog returns a logger for warnings on standard error. Any goroutine may use it while
// progress is shown: each record overwrites the progress line, which is then redrawn below it.
func (c *cli) warningLog() *slog.Logger {
	out := c.env.err
	if c.endProgress != nil {
		out = lineEraser{out}
	}
	return slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// lineEraser erases the terminal's current line before each write.
type lineEraser struct{ to io.Writer }

func (e lineEraser) Write(data []byte) (int, error) {
	n, err := io.WriteString(e.to, eraseLine+string(data))
	return max(n-len(eraseLine), 0), err
}
