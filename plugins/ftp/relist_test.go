package main

import (
	"slices"
	"sync/atomic"
	"testing"
)

func TestListingCutShortIsRepeated(t *testing.T) {
	t.Parallel()
	const (
		half  = "type=file;size=5;modify=20260105103300; a.edi\r\n"
		whole = half + "type=file;size=5;modify=20260105103300; b.edi\r\n"
	)
	// Each case holds the listings that the server sends during two polls.
	for name, listings := range map[string][]string{
		"intact":         {whole, whole, whole},
		"first listing":  {half, whole, whole},
		"its repetition": {whole, half, whole},
		"empty":          {whole, whole, "", whole},
		"between lines":  {whole, whole, half, whole},
		"inside a name":  {whole, whole, whole[:len(whole)-4], whole},
	} {
		t.Run(name, func(t *testing.T) {
			var sent atomic.Int32
			s := startScripted(t, "MLST", map[string]handler{"MLSD": func(c *scriptedConn, arg string) {
				sends(listings[min(int(sent.Add(1)), len(listings))-1])(c, arg)
			}})
			src := newSource(t, s.props())
			for range 2 {
				if got := itemNames(list(t, src)); !slices.Equal(got, []string{"a.edi", "b.edi"}) {
					t.Errorf("listed %q, want both files", got)
				}
			}
			if n := s.count("MLSD"); n != len(listings) {
				t.Errorf("%d listings, want %d", n, len(listings))
			}
		})
	}
}
