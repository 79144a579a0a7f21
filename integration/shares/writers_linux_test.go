package shares

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// folderRecipe is the recipe "folder to folder" with a faster poll. It takes more properties for the source.
const folderRecipe = `
hosts:
  edi: {clustered: true}
receive_locations:
  inbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/in, %s}, schedule: {every: 1s}, to: [outbox]}
send_ports:
  outbox: {host: edi, adapter: file, endpoint: {directory: /mnt/share/out, name: "{{filename}}", if_exists: rename}}
`

// writeSlowly creates a file under its final name, and pauses between its pieces.
func writeSlowly(path string, content []byte, pieces int, pause time.Duration) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	for i := 0; i < pieces && err == nil; i++ {
		if i > 0 {
			time.Sleep(pause)
		}
		_, err = f.Write(content[len(content)*i/pieces : len(content)*(i+1)/pieces])
	}
	return errors.Join(err, f.Close())
}

// An NFS client holds written data back for 30 to 35 seconds, so the file looks unchanged to the node.
func TestWriterThatPausesForUnder30SecondsIsSafe(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "out")
		partner, c := s.Client(t, "partner"), startCluster(t, s, 1)
		c.MustDeploy(t, fmt.Sprintf(folderRecipe, ""), "edi")
		// Linux writes the data of a mount that has had no traffic within seconds.
		must(t, os.WriteFile(partner.Path("earlier-export"), make([]byte, 60<<20), 0o644))

		var files []cluster.Item
		var writers sync.WaitGroup
		for i := range 9 {
			pause := []time.Duration{time.Second, 10 * time.Second, 20 * time.Second}[i%3]
			name := fmt.Sprintf("export-%d-pausing-%v.csv", i, pause)
			file := cluster.Item{Name: name, Content: bytes.Repeat([]byte(name+"\n"), 400)}
			files = append(files, file)
			writers.Go(func() {
				time.Sleep(time.Duration(i) * time.Second) // the client writes back every 5 seconds
				if err := writeSlowly(partner.Path("in", name), file.Content, 1+int(time.Minute/pause), pause); err != nil {
					t.Errorf("the partner's upload failed: %v", err)
				}
			})
		}
		writers.Wait()
		testcluster.AwaitEmpty(t, s.Path("in"), testcluster.Timeout)
		testcluster.VerifyDirectory(t, files, s.Path("out"))
	})
}

// Samba reports the same size and time while a writer fills a file whose size it has set.
func TestPresizedFileIsNotTakenWhileItIsFilled(t *testing.T) {
	guest.Run(t, guest.SMB, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in", "out")
		partner, c := s.Client(t, "partner"), startCluster(t, s, 1)
		c.MustDeploy(t, fmt.Sprintf(folderRecipe, ""), "edi")

		const seconds = 50 // well over the default wait
		piece := bytes.Repeat([]byte("x"), 1000)
		file := cluster.Item{Name: "export.dat", Content: bytes.Repeat(piece, seconds)}
		f, err := os.Create(partner.Path("in", file.Name))
		must(t, err)
		defer f.Close()
		must(t, f.Truncate(int64(len(file.Content))))
		for range seconds {
			_, err := f.Write(piece)
			must(t, errors.Join(err, f.Sync()))
			time.Sleep(time.Second)
		}
		must(t, f.Close())
		testcluster.AwaitEmpty(t, s.Path("in"), testcluster.Timeout)
		testcluster.VerifyDirectory(t, []cluster.Item{file}, s.Path("out"))
	})
}
