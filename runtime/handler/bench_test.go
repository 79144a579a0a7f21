package handler

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// startEcho starts role, an adapter that acknowledges each message, with window messages in
// flight, and returns the channel of its answers.
func startEcho(b *testing.B, role string, window int) (*Handler, <-chan *adapterpb.Sent) {
	b.Helper()
	s, _, _ := spec(b, role)
	s.Endpoints = []*adapterpb.Endpoint{{Name: "erp", Properties: []byte(`{}`), MaxInFlight: int32(window)}}
	answers := make(chan *adapterpb.Sent, window)
	s.Receive = func(m *adapterpb.FromAdapter) {
		if sent := m.GetSent(); sent != nil {
			answers <- sent
		}
	}
	return start(b, s), answers
}

// flow sends b.N messages with window of them in flight.
func flow(b *testing.B, role string, window int, content func() *adapterpb.Part) {
	h, answers := startEcho(b, role, window)
	ctx, inFlight := context.Background(), 0
	take := func() {
		if a := <-answers; a.GetError() != nil {
			b.Fatal(a.GetError().GetText())
		}
		inFlight--
	}
	before := processorTime(os.Getpid()) + processorTime(h.PID())
	b.ResetTimer()
	for range b.N { // b.Loop would stop the timer before the last answers arrive
		m := sendMessage(1)
		m.GetSend().GetMessage().Parts[0] = content()
		if err := h.Send(ctx, m); err != nil {
			b.Fatal(err)
		}
		if inFlight++; inFlight == window {
			take()
		}
	}
	for inFlight > 0 {
		take()
	}
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
	if used := processorTime(os.Getpid()) + processorTime(h.PID()) - before; used > 0 {
		b.ReportMetric(float64(used.Nanoseconds())/float64(b.N), "processor-ns/message")
	}
}

// processorTime returns a process's CPU time, or 0 if /proc does not report it.
func processorTime(pid int) (used time.Duration) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, rest, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(rest)
	if err != nil || len(fields) < 13 {
		return 0
	}
	for _, field := range fields[11:13] { // user and system time, in hundredths of a second
		n, _ := strconv.Atoi(field)
		used += time.Duration(n) * 10 * time.Millisecond
	}
	return used
}

func inline(n int) func() *adapterpb.Part {
	data := bytes.Repeat([]byte{'x'}, n)
	return func() *adapterpb.Part {
		return &adapterpb.Part{Size: int64(n), Content: &adapterpb.Part_Inline{Inline: data}}
	}
}

// BenchmarkMessages measures 1 KiB round trips to a synchronous SDK sink, to an asynchronous
// one, and to an adapter that replies directly from its stream.
func BenchmarkMessages(b *testing.B) {
	for _, role := range []string{"echo", "starter", "good"} {
		for _, window := range []int{256, 32, 1} {
			b.Run(fmt.Sprintf("%s/window=%d", role, window), func(b *testing.B) {
				flow(b, role, window, inline(1<<10))
			})
		}
	}
}

// BenchmarkInlineContent measures content that is sent over the stream.
func BenchmarkInlineContent(b *testing.B) {
	b.SetBytes(64 << 10)
	flow(b, "echo", 16, inline(64<<10))
}

// BenchmarkSpooledContent measures content in files: the runtime writes them, the adapter
// reads them.
func BenchmarkSpooledContent(b *testing.B) {
	const size = 16 << 20
	dir, n := b.TempDir(), 0
	data := bytes.Repeat([]byte{'x'}, 256<<10)
	b.SetBytes(size)
	flow(b, "echo", 2, func() *adapterpb.Part {
		path := filepath.Join(dir, fmt.Sprint(n%4)) // more files than messages in flight
		n++
		f, err := os.Create(path)
		for w := 0; w < size && err == nil; w += len(data) {
			_, err = f.Write(data)
		}
		if err == nil {
			err = f.Close()
		}
		if err != nil {
			b.Fatal(err)
		}
		return &adapterpb.Part{Size: size, Content: &adapterpb.Part_Spooled{Spooled: path}}
	})
}

// BenchmarkLaunch measures the time from a start to Ready, and to the end of the process.
func BenchmarkLaunch(b *testing.B) {
	s, _, _ := spec(b, "echo")
	for b.Loop() {
		h, err := Start(context.Background(), s)
		if err != nil {
			b.Fatal(err)
		}
		if err := h.Stop(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkStart measures the time until a host's handler is Ready: from a new process, and
// from a prepared one.
func BenchmarkStart(b *testing.B) {
	for _, kind := range []string{"cold", "prepared"} {
		b.Run(kind, func(b *testing.B) {
			s, _, _ := spec(b, "echo")
			s.Endpoints = []*adapterpb.Endpoint{{Name: "erp", Properties: []byte(`{}`), MaxInFlight: 1}}
			for b.Loop() {
				b.StopTimer()
				if kind == "prepared" {
					s.Prepared = prepare(b, s)
				}
				b.StartTimer()
				h, err := Start(context.Background(), s)
				if err != nil {
					b.Fatal(err)
				}
				b.StopTimer()
				if err := h.Stop(context.Background()); err != nil {
					b.Fatal(err)
				}
				b.StartTimer()
			}
		})
	}
}
