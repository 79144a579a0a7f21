package handler

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

const (
	// maxLine is the length at which lines are truncated.
	maxLine = 64 << 10
	// maxAttrs is the maximum number of attributes in a log line.
	maxAttrs = 64
	// tailLines and tailWidth limit how much process output is included in an error.
	tailLines = 10
	tailWidth = 300
)

// eachLine calls f for every line of r until r ends. line has at most maxLine bytes and is
// valid during the call; cut reports whether the line was longer.
func eachLine(r io.Reader, f func(line []byte, cut bool)) {
	br := bufio.NewReaderSize(r, maxLine)
	for {
		line, err := br.ReadSlice('\n')
		cut := errors.Is(err, bufio.ErrBufferFull)
		text := strings.TrimRight(string(line), "\r\n")
		if text != "" {
			f([]byte(text), cut)
		}
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = br.ReadSlice('\n')
		}
		if err != nil {
			return
		}
	}
}

// logLine writes a line of plugin output to the node's log. JSON from the SDK or hclog keeps its
// level and attributes; any other text is logged as a warning. The line is untrusted.
func logLine(log *slog.Logger, line []byte, cut bool, stream string) {
	ctx := context.Background()
	if !cut {
		if r, ok := parseRecord(line); ok {
			if log.Enabled(ctx, r.Level) {
				_ = log.Handler().Handle(ctx, r)
			}
			return
		}
	}
	attrs := []slog.Attr{slog.String("stream", stream), slog.String("line", printable(line))}
	if cut {
		attrs = append(attrs, slog.Bool("cut", true))
	}
	log.LogAttrs(ctx, slog.LevelWarn, "adapter output", attrs...)
}

// parseRecord parses a JSON line of slog or hclog.
func parseRecord(line []byte) (slog.Record, bool) {
	if len(line) == 0 || line[0] != '{' {
		return slog.Record{}, false
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(line, &fields) != nil {
		return slog.Record{}, false
	}
	msg, ok := take(fields, "msg", "@message")
	if !ok {
		return slog.Record{}, false
	}
	level, _ := take(fields, "level", "@level")
	at, _ := take(fields, "time", "@timestamp")
	when, err := time.Parse(time.RFC3339Nano, at)
	if err != nil {
		when = time.Now()
	}
	r := slog.NewRecord(when, parseLevel(level), printable([]byte(msg)), 0)
	keys := make([]string, 0, len(fields))
	for k := range fields {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for _, k := range keys[:min(len(keys), maxAttrs)] {
		v := value(fields[k])
		if text, _ := v.(string); credential.Declared().Includes(k) && !strings.HasPrefix(mask.Text(text), "${") {
			v = credential.Mask
		}
		r.AddAttrs(slog.Any(printable([]byte(k)), v))
	}
	return r, true
}

// take removes the first of keys that has a string value from fields, and returns the value.
func take(fields map[string]json.RawMessage, keys ...string) (string, bool) {
	for _, k := range keys {
		raw, ok := fields[k]
		if !ok {
			continue
		}
		var s string
		if json.Unmarshal(raw, &s) == nil {
			delete(fields, k)
			return s, true
		}
	}
	return "", false
}

func parseLevel(s string) slog.Level {
	var l slog.Level
	switch {
	case strings.EqualFold(s, "trace"):
		return slog.LevelDebug
	case l.UnmarshalText([]byte(s)) == nil:
		return l
	}
	return slog.LevelInfo
}

// value converts strings, numbers and booleans; any other value stays JSON text.
func value(raw json.RawMessage) any {
	var v any
	if json.Unmarshal(raw, &v) != nil {
		return string(raw)
	}
	switch v := v.(type) {
	case string:
		return printable([]byte(v))
	case float64:
		if i, err := strconv.ParseInt(string(raw), 10, 64); err == nil {
			return i
		}
		return v
	case bool:
		return v
	}
	return string(raw)
}

func printable(b []byte) string { return strings.ToValidUTF8(string(b), "\uFFFD") }

// tail keeps the end of a process's output, or the beginning of its panic, because the last
// lines of a stack trace do not help. Safe for concurrent use.
type tail struct {
	mu       sync.Mutex
	kept     []string
	panicked bool
}

func (t *tail) add(line []byte) {
	s := plaintext.Shorten(mask.Text(printable(line)), tailWidth)
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.panicked && (strings.HasPrefix(s, "panic: ") || strings.HasPrefix(s, "fatal error: ")) {
		t.panicked, t.kept = true, nil
	}
	switch {
	case len(t.kept) < tailLines:
		t.kept = append(t.kept, s)
	case !t.panicked:
		t.kept = append(t.kept[1:], s)
	}
}

func (t *tail) lines() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.kept)
}

// lineWriter logs its input line by line. The output of go-plugin adapters arrives over gRPC in
// arbitrary chunks.
type lineWriter struct {
	log    *slog.Logger
	stream string
	rest   []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.rest = append(w.rest, p...)
	for {
		i := bytes.IndexByte(w.rest, '\n')
		if i < 0 {
			break
		}
		if i > 0 {
			logLine(w.log, w.rest[:i], false, w.stream)
		}
		w.rest = w.rest[i+1:]
	}
	if len(w.rest) >= maxLine {
		logLine(w.log, w.rest[:maxLine], true, w.stream)
		w.rest = nil
	}
	return len(p), nil
}
