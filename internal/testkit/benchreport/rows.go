package main

import (
	"slices"
	"strings"
)

// row is one line of the report, from one benchmark.
type row struct {
	title string
	// benchmark is the full name without "Benchmark". pkg is its directory; default: integration/bench.
	benchmark, pkg string
	// peer is the prefix of the peer's metrics, and unit the unit of both rates.
	peer, unit string
}

// isOnRequest reports whether the default report leaves the row out, to save time.
func (r row) isOnRequest() bool { return strings.HasPrefix(r.benchmark, "Object") }

// section is one table.
type section struct {
	header []string
	cells  func(row, metrics) []string
	rows   []row
}

var costHeader = []string{"Node CPU", "Adapter CPU", "Syncs", "Round trips"}

// sections returns the report's tables in order.
func sections(withBento bool) []section {
	throughput := section{append([]string{"Throughput", "Fairlead", "Peer", "Ratio"}, costHeader...), throughputCells, throughputRows}
	if withBento {
		throughput = addBentoColumns(throughput)
	}
	return []section{
		throughput,
		{[]string{"Beside Apache Camel", "Fairlead", "Camel", "Ratio", "CPU per message", "Memory"}, camelCells, camelRows},
		{[]string{"Through eight kills", "Fairlead", "Camel"}, killCells, killRows},
		{append([]string{"Latency of a lone message", "Median", "Slowest"}, costHeader...), latencyCells, latencyRows},
		{[]string{"Source and sink that do nothing", "Rate", "CPU", "System calls", "Context switches", "Allocations"}, floorCells, floorRows},
		{[]string{"Ledger alone", "Limit", "Time per message"}, ledgerCells, ledgerRows},
		{[]string{"Failover", "Median", "Slowest"}, failoverCells, failoverRows},
	}
}

// addBentoColumns inserts Bento's rate, and Fairlead's ratio to it, before the costs.
func addBentoColumns(s section) section {
	insert := func(line []string, cells ...string) []string {
		return slices.Insert(line, len(line)-len(costHeader), cells...)
	}
	cells := func(r row, m metrics) []string {
		return insert(s.cells(r, m), m.sum("", "bento-"+r.unit), m.sum("", "ratio-to-bento"))
	}
	return section{insert(s.header, "Bento", "Ratio to Bento"), cells, s.rows}
}

var throughputRows = []row{
	{"Folder to folder, 10 KiB files", "FolderToFolder", "", "loop", "files/s"},
	{"SFTP to a folder, 10 KiB files", "SFTPToFolder", "", "sftp", "files/s"},
	{"Ordered files to SFTP, 40 ms away", "OrderedSFTP", "", "sftp", "files/s"},
	{"FTP send, one connection", "FTPSend/one-connection", "", "lftp", "files/s"},
	{"FTP send, four connections", "FTPSend/four-connections", "", "lftp", "files/s"},
	{"FTP send, 1 GiB", "FTPSend/1GiB", "", "lftp", "MiB/s"},
	{"FTP send, 40 ms away", "FTPSend/40ms", "", "lftp", "files/s"},
	{"FTP receive, one connection", "FTPReceive/one-connection", "", "lftp", "files/s"},
	{"FTP receive, four connections", "FTPReceive/four-connections", "", "lftp", "files/s"},
	{"FTP receive, 1 GiB", "FTPReceive/1GiB", "", "lftp", "MiB/s"},
	{"FTP receive, 40 ms away", "FTPReceive/40ms", "", "lftp", "files/s"},
	{"S3 send, 10 KiB objects", "ObjectSend/s3/small", "", "rclone", "files/s"},
	{"S3 send, 10 KiB objects, named by ID", "ObjectSend/s3/unique", "", "rclone", "files/s"},
	{"S3 send, 1 GiB", "ObjectSend/s3/1GiB", "", "rclone", "MiB/s"},
	{"S3 receive, 10 KiB objects", "ObjectReceive/s3/small", "", "rclone", "files/s"},
	{"S3 receive, 1 GiB", "ObjectReceive/s3/1GiB", "", "rclone", "MiB/s"},
	{"Blob send, 10 KiB objects", "ObjectSend/azureblob/small", "", "rclone", "files/s"},
	{"Blob send, 10 KiB objects, named by ID", "ObjectSend/azureblob/unique", "", "rclone", "files/s"},
	{"Blob send, 1 GiB", "ObjectSend/azureblob/1GiB", "", "rclone", "MiB/s"},
	{"Blob receive, 10 KiB objects", "ObjectReceive/azureblob/small", "", "rclone", "files/s"},
	{"Blob receive, 1 GiB", "ObjectReceive/azureblob/1GiB", "", "rclone", "MiB/s"},
	{"JetStream to JetStream, one node", "QueueToQueue/nodes-1/defaults", "", "plain", "msgs/s"},
	{"JetStream to JetStream, one node, at least once", "QueueToQueue/nodes-1/untuned-at-least-once", "", "plain", "msgs/s"},
	{"JetStream to JetStream, one node, tuned", "QueueToQueue/nodes-1/exactly-once", "", "plain", "msgs/s"},
	{"JetStream to JetStream, three nodes", "QueueToQueue/nodes-3/defaults", "", "plain", "msgs/s"},
	{"JetStream to JetStream, three nodes, at least once", "QueueToQueue/nodes-3/untuned-at-least-once", "", "plain", "msgs/s"},
	{"JetStream to JetStream, three nodes, tuned", "QueueToQueue/nodes-3/exactly-once", "", "plain", "msgs/s"},
	{"HTTP to JetStream", "HTTPToQueue/nodes-1/defaults", "", "plain", "requests/s"},
	{"HTTP to JetStream, tuned", "HTTPToQueue/nodes-1/tuned", "", "plain", "requests/s"},
}

var camelRows = []row{
	{title: "Folder to folder", benchmark: "Camel/folder"},
	{title: "Folder to FTP", benchmark: "Camel/ftp"},
	{title: "SFTP to a folder", benchmark: "Camel/sftp"},
	{title: "SFTP to a folder, 40 ms away", benchmark: "Camel/sftp-40ms"},
	{title: "IMAP to a folder", benchmark: "Camel/imap"},
	{title: "IMAP to a folder, 40 ms away", benchmark: "Camel/imap-40ms"},
	{title: "POP3 to a folder", benchmark: "Camel/pop3"},
	{title: "POP3 to a folder, 40 ms away", benchmark: "Camel/pop3-40ms"},
	{title: "Kafka to Kafka", benchmark: "Camel/kafka"},
	{title: "Kafka to PostgreSQL", benchmark: "Camel/postgres"},
	{title: "The same in shared transactions", benchmark: "Camel/postgres-shared"},
	{title: "Kafka, a mapping, Kafka", benchmark: "Camel/mapped"},
	{title: "The same on three nodes", benchmark: "Camel/mapped-3-nodes"},
	{title: "The same in bulk, on one node", benchmark: "Camel/mapped-bulk"},
	{title: "One CSV file, split and mapped, to Kafka", benchmark: "Camel/csv"},
	{title: "The same in bulk", benchmark: "Camel/csv-bulk"},
	{title: "Kafka, routed to two topics", benchmark: "Camel/routes"},
}

var killRows = []row{
	{title: "Folder to FTP", benchmark: "CamelKills/ftp"},
	{title: "SFTP to a folder", benchmark: "CamelKills/sftp"},
	{title: "Kafka to Kafka", benchmark: "CamelKills/kafka"},
	{title: "Kafka to PostgreSQL", benchmark: "CamelKills/postgres"},
}

var latencyRows = []row{
	{title: "Folder to folder", benchmark: "LoneMessage/folder"},
	{title: "Folder to SFTP, 40 ms away", benchmark: "LoneMessage/sftp-40ms"},
	{title: "Folder to FTP, 40 ms away", benchmark: "LoneMessage/ftp-40ms"},
	{title: "JetStream to JetStream", benchmark: "LoneMessage/jetstream"},
}

var floorRows = []row{
	{title: "Bare gRPC between three processes", benchmark: "Floor/bare"},
	{title: "Through a node, at least once", benchmark: "Floor/at-least-once"},
	{title: "Through a node, exactly once", benchmark: "Floor/exactly-once"},
}

var ledgerRows = []row{
	{title: "Three voters on one machine", benchmark: "Fates/three-voters", pkg: "runtime/ledger"},
	{title: "Applying entries on one replica", benchmark: "Fates/apply", pkg: "runtime/ledger"},
}

var failoverRows = []row{
	{title: "Takeover after a crash", benchmark: "Takeover/cold/runtime-killed/leader-elsewhere"},
	{title: "Takeover from a frozen node", benchmark: "Takeover/cold/node-gone/leader-elsewhere"},
	{title: "Takeover from a frozen node, fast profile", benchmark: "FastProfile/node-gone/leader-elsewhere"},
	{title: "Ordered flow after a crash, JetStream", benchmark: "Takeover/ordered/jetstream/runtime-killed"},
	{title: "Ordered flow after a crash, RabbitMQ", benchmark: "Takeover/ordered/rabbitmq/runtime-killed"},
	{title: "Ordered flow after a crash, embedded queue", benchmark: "Takeover/ordered/embedded/runtime-killed"},
	{title: "Embedded queue pause, member frozen", benchmark: "QueuePause/member/frozen-owner-and-leader", pkg: "integration/queues"},
	{title: "Embedded queue pause, member killed", benchmark: "QueuePause/member/killed-owner-and-leader", pkg: "integration/queues"},
	{title: "Embedded queue pause, witness frozen", benchmark: "QueuePause/witness/frozen", pkg: "integration/queues"},
}

const legend = `Costs are per message, with the peer's in parentheses. Syncs exclude the server's. Round trips go
to the server and include TCP handshakes; pipelined requests count once. A dash means not measured.
Settings are the latest defaults, except for the wait for complete files, the file name and the poll schedule.
Tuned rows have the peer's window as max_in_flight, and track: none. A queue pause is one trial.`
