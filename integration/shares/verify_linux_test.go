package shares

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// verify waits until the folders are empty, and compares what was sent with what was taken.
func (p *proof) verify() {
	t := p.t
	err := await.Poll(t.Context(), outageLimit, p.remainingFiles)
	if err = errors.Join(err, p.remainingMarkers()); err != nil {
		t.Error(err)
	}
	status, _ := p.cluster.CLI(t, p.cluster.Nodes[0]).Try("status") // it fails if there are alerts
	t.Log(status)

	var lost, cut, duplicated, silent int
	reports, whole := reportedDuplicates(t, p.cluster), map[string]bool{}
	for n, f := range p.sent {
		whole[cluster.Hash(f.Content)] = true
		copies := p.consumer.count(f)
		if copies == 0 {
			lost++
			t.Errorf("lost: file %d, %s", n, f.Name)
		}
		for range copies - 1 {
			duplicated++
			if reports[f.Name]--; reports[f.Name] < 0 {
				silent++
				t.Errorf("duplicated without a notice: file %d, %s", n, f.Name)
			}
		}
	}
	for _, f := range p.consumer.files() {
		if !whole[cluster.Hash(f.Content)] {
			cut++
			t.Errorf("incomplete: %s with %d bytes", f.Name, len(f.Content))
		}
	}
	t.Logf("%d files sent, %d taken: %d lost, %d incomplete, %d duplicated with a notice, %d without",
		len(p.sent), len(p.consumer.files()), lost, cut, duplicated-silent, silent)
}

// remaining lists the folders, including claims and temporary names. Markers are empty files of the port.
func (p *proof) remaining() (files, markers []string) {
	for _, folder := range []string{"slow", "renamed", "claimed", "out"} {
		paths, _ := filepath.Glob(p.share.Path(folder, "*")) // the pattern is valid
		for _, path := range paths {
			if strings.HasSuffix(path, ".marker.part") {
				markers = append(markers, path)
			} else {
				files = append(files, path)
			}
		}
	}
	return files, markers
}

func (p *proof) remainingFiles() error {
	if files, _ := p.remaining(); len(files) > 0 {
		return fmt.Errorf("%d files remain, including %q", len(files), files[:min(len(files), 20)])
	}
	if len(testcluster.FinalNames(p.t, p.share.Path("taken"))) != len(p.consumer.files()) {
		return errors.New("the consumer has not read every file that it took")
	}
	return nil
}

// remainingMarkers accepts a marker only if a notice says that markers may remain. Every file has arrived,
// so no message may be suspended.
func (p *proof) remainingMarkers() error {
	var markers []string
	var suspended []api.Message
	await.Every(p.t.Context(), time.Second, await.Limit, func() bool {
		_, markers = p.remaining()
		suspended = messages(p.t, p.cluster, api.MessageFilter{State: api.MessageSuspended})
		return len(markers) == 0 && len(suspended) == 0
	})
	if len(suspended) > 0 {
		return fmt.Errorf("%d messages are suspended, including %s: %s", len(suspended), suspended[0].Name, suspended[0].Reason)
	}
	if len(markers) > 0 && len(messages(p.t, p.cluster, api.MessageFilter{Notice: "cleanup-postponed"})) == 0 {
		return fmt.Errorf("markers remain without a notice: %q", markers)
	}
	return nil
}
