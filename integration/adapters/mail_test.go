package adapters

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// withAttachments returns an email with the files attached.
func withAttachments(subject string, files []cluster.Item) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "From: a@example.org\r\nSubject: %s\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=xx\r\n\r\n--xx\r\n\r\nsee attachments\r\n", subject)
	for i, file := range files {
		fmt.Fprintf(&b, "--xx\r\nContent-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=f%d\r\nContent-Transfer-Encoding: base64\r\n\r\n", i)
		for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(file.Content)), 76) {
			b.Write(append(line[:len(line):len(line)], "\r\n"...))
		}
	}
	b.WriteString("--xx--\r\n")
	return b.Bytes()
}

// Each attachment is a separate message, so owners can die between attachments of one email.
func TestAttachmentsArriveOnceThroughTheDeathOfTheirOwner(t *testing.T) {
	t.Parallel()
	rng := testcluster.Rand(t)
	pop, queue := testserver.Start(t, "dovecot"), testserver.StartBroker(t)
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "pop3", "queue"), testcluster.Failover)
	c.MustDeploy(t, fmt.Sprintf(`
hosts:
  mail: {clustered: true}
  outbound: {clustered: false}
receive_locations:
  mails:
    host: mail
    adapter: pop3
    endpoint: {address: %q, user: tester, password: secret, split: attachments}
    schedule: {every: 300ms}
    to: [stream]
send_ports:
  stream: {host: outbound, adapter: queue, endpoint: %s, retry: {attempts: 5, interval: 1s}}
`, pop.Address(0), queue.Endpoint("out.files")), "mail", "outbound")
	const each = 5
	files := cluster.Files(rng.Uint64(), 60*each, 100<<10)
	mails := make([]cluster.Item, len(files)/each)
	for i := range mails {
		mails[i] = cluster.Item{Content: withAttachments(fmt.Sprint(i), files[i*each:(i+1)*each])}
	}
	fed := testcluster.Feed(t, mails, 6*time.Second, func(i int, m cluster.Item) {
		pop.Put(t, "new", fmt.Sprintf("%d.M%d.test", time.Now().Unix(), i), m.Content)
	})
	disruptOwner(t, c, rng, "mail", rounds(t, 3))
	fed.Wait()
	queue.AwaitCount(t, len(files), time.Minute)
	await.Success(t, await.Limit, func() error {
		if n := testserver.CountMails(pop.Data); n > 0 {
			return fmt.Errorf("%d mails are still in the mailbox", n)
		}
		return nil
	})
	testcluster.Verify(t, files, queue.Hashes(t))
}
