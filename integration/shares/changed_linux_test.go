package shares

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const changedPlan = `
hosts:
  edi: {clustered: true}
receive_locations:
  delete: {host: edi, adapter: file, endpoint: {directory: /mnt/share/delete, stable_for: 0s}, schedule: {every: 1s}, to: [erp]}
  move:
    host: edi
    adapter: file
    endpoint: {directory: /mnt/share/move, stable_for: 0s, after_delivery: move, move_to: /mnt/share/done}
    schedule: {every: 1s}
    to: [erp]
send_ports:
  erp: {host: edi, adapter: http, endpoint: {url: %q}}
`

// The partner corrects a file after it was read, and before its delivery is confirmed. The node's client
// still has the old attributes: NFS caches them, and SMB keeps a closed file open for a second.
func TestFileChangedDuringItsDeliveryIsDeliveredAgain(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "delete", "move", "done")
		partner, c := s.Client(t, "partner"), startCluster(t, s, 1, "http")
		var received sync.Map
		erp := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if _, again := received.LoadOrStore(string(body), true); again {
				t.Errorf("%q was delivered twice", body)
			} else if err := correct(partner, string(body)); err != nil {
				t.Errorf("correct %q: %v", body, err)
			}
		}))
		defer erp.Close()
		c.MustDeploy(t, fmt.Sprintf(changedPlan, erp.URL), "edi")

		for _, folder := range []string{"delete", "move"} {
			for i, method := range []string{"replace", "append", "replace", "append", "replace"} {
				first := fmt.Sprint(folder, " ", method, " ", i)
				must(t, testcluster.PutFile(partner.Path(folder, "stock.csv"), []byte(first), 0o644))
				await.Success(t, await.Limit, func() error {
					_, read := received.Load(first)
					if _, ok := received.Load(first + correction); !ok {
						return fmt.Errorf("the correction of %q was not delivered; the first version was: %t", first, read)
					}
					return nil
				})
				testcluster.AwaitEmpty(t, s.Path(folder), await.Limit)
			}
		}
	})
}

const correction = " corrected"

// correct changes the file with the content "FOLDER METHOD NUMBER", unless it is a correction itself.
func correct(partner *guest.Client, content string) error {
	words := strings.Fields(content)
	if len(words) != 3 {
		return nil
	}
	path := partner.Path(words[0], "stock.csv")
	if words[1] == "replace" {
		return testcluster.PutFile(path, []byte(content+correction), 0o644)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(correction)
	return errors.Join(err, f.Close())
}
