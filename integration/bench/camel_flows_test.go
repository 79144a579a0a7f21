package bench

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// flow is a source and an empty destination, with each product's settings for them.
type flow struct {
	transfer
	// camel holds settings of start-camel, and tuned those that Camel's manual advises for throughput.
	camel, tuned []string
	// other is a second port, which gets the Kafka records whose key ends in an even digit.
	other string
	// feed prepares the messages with these numbers, and release adds them to the source.
	feed func(from, to int) (release func())
	// count returns the number of messages that have arrived, and contents the messages.
	count    func() int
	contents func() []string
}

// flowMaker returns a new flow on servers that are running, with this many messages at its source.
type flowMaker func(messages int) flow

const (
	camelPolling = "delete=true&delay=1"
	camelLogin   = "username=tester&password=secret"
)

func uniqueName() string { return "r" + strings.ToLower(rand.Text()[:10]) }

// polled makes a location notice new messages as soon as it can.
const polled = ", schedule: {every: 100ms}"

// fedThrough gives a flow a folder as its source, with n files.
func fedThrough(b *testing.B, f flow, dir string, n int, header string) flow {
	staging := b.TempDir()
	name := func(i int) string { return fmt.Sprintf("1700000000.M%06d.test", i) } // also valid in a maildir
	f.feed = func(from, to int) func() {
		for i := from; i < to; i++ {
			path := filepath.Join(staging, name(i))
			mustSucceed(b, os.WriteFile(path, append([]byte(header), numbered(i, smallSize)...), 0o644))
			mustSucceed(b, testserver.Chown(path))
		}
		return func() {
			for i := from; i < to; i++ {
				mustSucceed(b, os.Rename(filepath.Join(staging, name(i)), filepath.Join(dir, name(i))))
			}
		}
	}
	f.feed(0, n)()
	return f
}

// intoFolder returns a flow whose consumer takes files away as they appear, so that a repeat cannot
// hide by overwriting.
func intoFolder(b testing.TB, dir string) flow {
	away := b.TempDir()
	var taken []string
	f := flow{camel: []string{"TO=file:" + dir}}
	f.send = fmt.Sprintf("adapter: file, endpoint: {directory: %q}", dir)
	f.count = func() int {
		for _, name := range testcluster.FinalNames(b, dir) {
			path := filepath.Join(away, strconv.Itoa(len(taken)))
			if os.Rename(filepath.Join(dir, name), path) == nil { // Camel deletes a file before it writes it again
				taken = append(taken, path)
			}
		}
		return len(taken)
	}
	f.contents = func() (all []string) {
		f.count()
		for _, path := range taken {
			content, err := os.ReadFile(path)
			mustSucceed(b, err)
			all = append(all, string(content))
		}
		return all
	}
	return f
}

func fromFolder(b *testing.B, f flow, n int) flow {
	dir := b.TempDir()
	f = fedThrough(b, f, dir, n, "")
	f.receive = fmt.Sprintf("adapter: file, endpoint: {directory: %q, %s}", dir, completeFiles) + polled
	f.camel = append(f.camel, "FROM=file:"+dir+"?"+camelPolling)
	f.tuned = append(f.tuned, "THREADS=8")
	return f
}

func folderToFolder(b *testing.B) flowMaker {
	return func(n int) flow { return fromFolder(b, intoFolder(b, b.TempDir()), n) }
}

func folderToFTP(b *testing.B) flowMaker {
	s := testserver.Start(b, "vsftpd", testserver.TransferLogOnly)
	return func(n int) flow {
		dir := uniqueName()
		f := intoFolder(b, s.Folder(b, dir))
		f.send = fmt.Sprintf("adapter: ftp, endpoint: {address: %q, user: tester, password: secret, directory: %s, connections: 8}", s.Address(0), dir) // as Camel's threads
		to := fmt.Sprintf("TO=ftp://%s/%s?%s&binary=true&passiveMode=true", s.Address(0), dir, camelLogin)
		f.camel = []string{to}
		f.tuned = []string{to + "&stepwise=false"}
		return fromFolder(b, f, n)
	}
}

func delayed(b *testing.B, address string, rtt time.Duration) string {
	if rtt == 0 {
		return address
	}
	return delayproxy.Start(b, delayproxy.Config{Target: address, RTT: rtt}).Address
}

func sftpToFolder(rtt time.Duration) func(*testing.B) flowMaker {
	return func(b *testing.B) flowMaker {
		s, properties := testserver.StartSFTP(b)
		address := delayed(b, s.Address(0), rtt)
		properties = strings.Replace(properties, s.Address(0), address, 1)
		return func(n int) flow {
			dir := uniqueName()
			f := fedThrough(b, intoFolder(b, b.TempDir()), s.Folder(b, dir), n, "")
			f.receive = fmt.Sprintf("adapter: sftp, endpoint: {%s, directory: %s, connections: 1, %s}", properties, dir, completeFiles) + polled
			from := fmt.Sprintf("FROM=sftp://%s/%s?%s&username=%s&privateKeyFile=%s&useUserKnownHostsFile=false", address, dir, camelPolling, s.Info["user"], s.Info["key"])
			f.camel = append(f.camel, from)
			f.tuned = []string{from + "&stepwise=false"}
			return f
		}
	}
}

func mailToFolder(protocol string, rtt time.Duration) func(*testing.B) flowMaker {
	const header = "From: a@example.org\r\nTo: b@example.org\r\nSubject: Order\r\n\r\n"
	return func(b *testing.B) flowMaker {
		return func(n int) flow {
			s := testserver.Start(b, "dovecot")
			address := s.Address(0)
			if protocol == "imap" {
				address = s.Address(2)
			}
			address = delayed(b, address, rtt)
			f := fedThrough(b, intoFolder(b, b.TempDir()), filepath.Join(s.Data, "new"), n, header)
			f.receive = fmt.Sprintf("adapter: %s, endpoint: {address: %q, user: tester, password: secret, after_delivery: delete}", protocol, address) + polled
			f.camel = append(f.camel, fmt.Sprintf("FROM=%s://%s?%s&%s", protocol, address, camelLogin, camelPolling))
			return f
		}
	}
}

// realKafka is a broker and a client.
type realKafka struct {
	*servers.Kafka
	address string
	client  *kgo.Client
}

func startRealKafka(b testing.TB, settings ...string) realKafka {
	k := servers.StartKafka(b, 1, append(settings, "PRODUCTION=1")...)
	address := k.Brokers[0].Address(0)
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	mustSucceed(b, err)
	b.Cleanup(client.Close)
	return realKafka{k, address, client}
}

func (k realKafka) newTopic(b testing.TB) string {
	topic := uniqueName()
	k.CreateTopic(b, topic, kafkaPartitions, nil)
	return topic
}

// source returns a flow from a new topic, with 5,000 keys.
func (k realKafka) source(b testing.TB, n int, value func(i int) []byte) (f flow) {
	topic := k.newTopic(b)
	f.feed = func(from, to int) func() {
		var records []*kgo.Record
		for i := from; i < to; i++ {
			records = append(records, &kgo.Record{Topic: topic, Key: []byte(strconv.Itoa(i % 5000)), Value: value(i)})
		}
		return func() { mustSucceed(b, k.client.ProduceSync(b.Context(), records...).FirstErr()) }
	}
	f.feed(0, n)()
	f.receive = fmt.Sprintf(`adapter: queue, endpoint: {broker: "kafka://%s", topic: %s, consumer: %[2]s}`, k.address, topic)
	// The short session lets a restarted consumer get its partitions soon.
	from := fmt.Sprintf("FROM=kafka:%s?groupId=%[1]s&brokers=%s&autoOffsetReset=earliest&sessionTimeoutMs=6000", topic, k.address)
	f.camel = []string{from}
	f.tuned = []string{from + "&consumersCount=4"}
	return f
}

func (k realKafka) count(b testing.TB, topic string) (n int) {
	asked := kmsg.ListOffsetsRequestTopic{Topic: topic}
	for i := range int32(kafkaPartitions) {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition = i
		p.Timestamp = -1 // the end
		asked.Partitions = append(asked.Partitions, p)
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = 1 // only committed records
	request.Topics = append(request.Topics, asked)
	response, err := request.RequestWith(b.Context(), k.client)
	mustSucceed(b, err)
	for _, p := range response.Topics[0].Partitions {
		n += max(0, int(p.Offset))
	}
	return n
}

func (k realKafka) values(b testing.TB, topic string) (all []string) {
	reader, err := kgo.NewClient(kgo.SeedBrokers(k.address), kgo.ConsumeTopics(topic), kgo.KeepControlRecords())
	mustSucceed(b, err)
	defer reader.Close()
	defer time.AfterFunc(toolLimit, reader.Close).Stop()
	for unread := k.count(b, topic); unread > 0; {
		fetched := reader.PollFetches(b.Context())
		mustSucceed(b, fetched.Err())
		for r := range fetched.RecordsAll() {
			if unread--; !r.Attrs.IsControl() {
				all = append(all, string(r.Value))
			}
		}
	}
	return all
}

// into sends a flow to a new topic.
func (k realKafka) into(b testing.TB, f flow) flow {
	topic := k.newTopic(b)
	f.send = fmt.Sprintf(`adapter: queue, endpoint: {broker: "kafka://%s", topic: %s}`, k.address, topic)
	to := fmt.Sprintf("TO=kafka:%s?brokers=%s", topic, k.address)
	f.camel = append(f.camel, to)
	f.tuned = append(f.tuned, to+"&lingerMs=0")
	f.count = func() int { return k.count(b, topic) }
	f.contents = func() []string { return k.values(b, topic) }
	return f
}

func plainRecord(i int) []byte { return numbered(i, queueSize) }

func kafkaToKafka(b *testing.B) flowMaker {
	k := startRealKafka(b)
	return func(n int) flow { return k.into(b, k.source(b, n, plainRecord)) }
}

// kafkaToPostgres takes further settings of the port. Both products have four connections.
func kafkaToPostgres(settings string) func(*testing.B) flowMaker {
	return func(b *testing.B) flowMaker {
		k := startRealKafka(b)
		into := intoPostgres(b, testserver.Start(b, "postgres", "FSYNC=1").Address(0))
		return func(n int) flow {
			f := into(k.source(b, n, plainRecord), n)
			f.send = strings.Replace(f.send, "driver:", settings+"max_connections: 4, driver:", 1)
			return f
		}
	}
}

// intoPostgres returns a function that sends a flow of n messages to a new table.
func intoPostgres(b testing.TB, address string) func(f flow, n int) flow {
	db, err := pgxpool.New(b.Context(), "postgres://tester:secret@"+address+"/postgres?sslmode=disable")
	mustSucceed(b, err)
	b.Cleanup(db.Close)
	_, err = db.Exec(b.Context(), sqlTables)
	mustSucceed(b, err)
	return func(f flow, n int) flow {
		table := uniqueName()
		_, err := db.Exec(b.Context(), "CREATE TABLE "+table+" (content text, id serial PRIMARY KEY)")
		mustSucceed(b, err)
		f.send = fmt.Sprintf(`adapter: sql, endpoint: {driver: postgres, address: %q, database: postgres, user: tester, password: secret, `+
			`statement: "INSERT INTO %s VALUES (:content)", parameters: {content: body}}`, address, table)
		f.camel = append(f.camel, "POSTGRES="+address, "TO=sql:INSERT INTO "+table+" VALUES (:#${body})")
		var earlier, lastID int // of the previous passes
		feed := f.feed
		f.feed = func(from, to int) func() {
			release := feed(from, to)
			return func() {
				earlier, n = from, to
				mustSucceed(b, db.QueryRow(b.Context(), "SELECT coalesce(max(id), 0) FROM "+table).Scan(&lastID))
				release()
			}
		}
		f.count = func() (count int) {
			// Counting rows would load the server, so that waits until the IDs, which have gaps, are near the end.
			const query = "SELECT CASE WHEN max(id) - $1 >= $2 THEN (SELECT count(*) FROM %s WHERE id > $1) ELSE coalesce(max(id), 0) - $1 END FROM %[1]s"
			mustSucceed(b, db.QueryRow(b.Context(), fmt.Sprintf(query, table), lastID, n-earlier).Scan(&count))
			return earlier + count
		}
		f.contents = func() []string {
			rows, err := db.Query(b.Context(), "SELECT content FROM "+table)
			mustSucceed(b, err)
			all, err := pgx.CollectRows(rows, pgx.RowTo[string])
			mustSucceed(b, err)
			return all
		}
		return f
	}
}
