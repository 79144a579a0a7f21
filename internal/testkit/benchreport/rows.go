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
	target     string
}

// isOnRequest reports whether the default report leaves the row out, to stay under 15 minutes.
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
	throughput := section{append([]string{"Throughput", "Fairlead", "Peer", "Ratio", "Target"}, costHeader...), throughputCells, throughputRows}
	if withBento {
		throughput = addBentoColumns(throughput)
	}
	return []section{
		throughput,
		{append([]string{"Latency of a lone message", "Median", "Slowest"}, costHeader...), latencyCells, latencyRows},
		{[]string{"Ledger alone", "Limit", "Time per message"}, ledgerCells, ledgerRows},
		{[]string{"Failover", "Median", "Slowest", "Target"}, failoverCells, failoverRows},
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
	{"Folder to folder, 10 KiB files", "FolderToFolder", "", "loop", "files/s", "0.8"},
	{"SFTP to a folder, 10 KiB files", "SFTPToFolder", "", "sftp", "files/s", ""},
	{"Ordered files to SFTP, 40 ms away", "OrderedSFTP", "", "sftp", "files/s", "2"},
	{"FTP send, one connection", "FTPSend/one-connection", "", "lftp", "files/s", "0.8"},
	{"FTP send, four connections", "FTPSend/four-connections", "", "lftp", "files/s", "0.55"},
	{"FTP send, 1 GiB", "FTPSend/1GiB", "", "lftp", "MiB/s", "0.8"},
	{"FTP send, 40 ms away", "FTPSend/40ms", "", "lftp", "files/s", ""},
	{"FTP receive, one connection", "FTPReceive/one-connection", "", "lftp", "files/s", "1"},
	{"FTP receive, four connections", "FTPReceive/four-connections", "", "lftp", "files/s", "0.45"},
	{"FTP receive, 1 GiB", "FTPReceive/1GiB", "", "lftp", "MiB/s", "1"},
	{"FTP receive, 40 ms away", "FTPReceive/40ms", "", "lftp", "files/s", ""},
	{"S3 send, 10 KiB objects", "ObjectSend/s3/small", "", "rclone", "files/s", "0.6"},
	{"S3 send, 10 KiB objects, named by ID", "ObjectSend/s3/unique", "", "rclone", "files/s", "0.6"},
	{"S3 send, 1 GiB", "ObjectSend/s3/1GiB", "", "rclone", "MiB/s", "0.8"},
	{"S3 receive, 10 KiB objects", "ObjectReceive/s3/small", "", "rclone", "files/s", "0.6"},
	{"S3 receive, 1 GiB", "ObjectReceive/s3/1GiB", "", "rclone", "MiB/s", "0.8"},
	{"Blob send, 10 KiB objects", "ObjectSend/azureblob/small", "", "rclone", "files/s", "0.6"},
	{"Blob send, 10 KiB objects, named by ID", "ObjectSend/azureblob/unique", "", "rclone", "files/s", "0.6"},
	{"Blob send, 1 GiB", "ObjectSend/azureblob/1GiB", "", "rclone", "MiB/s", "0.8"},
	{"Blob receive, 10 KiB objects", "ObjectReceive/azureblob/small", "", "rclone", "files/s", "0.6"},
	{"Blob receive, 1 GiB", "ObjectReceive/azureblob/1GiB", "", "rclone", "MiB/s", "0.8"},
	{"JetStream to JetStream, one node", "QueueToQueue/nodes-1/defaults", "", "plain", "msgs/s", "0.6"},
	{"JetStream to JetStream, one node, tuned", "QueueToQueue/nodes-1/exactly-once", "", "plain", "msgs/s", "0.6"},
	{"JetStream to JetStream, three nodes", "QueueToQueue/nodes-3/defaults", "", "plain", "msgs/s", "0.5"},
	{"JetStream to JetStream, three nodes, tuned", "QueueToQueue/nodes-3/exactly-once", "", "plain", "msgs/s", "0.5"},
	{"HTTP to JetStream", "HTTPToQueue/nodes-1/defaults", "", "plain", "requests/s", "0.45"},
	{"HTTP to JetStream, tuned", "HTTPToQueue/nodes-1/tuned", "", "plain", "requests/s", "0.45"},
}

var latencyRows = []row{
	{title: "Folder to folder", benchmark: "LoneMessage/folder"},
	{title: "Folder to SFTP, 40 ms away", benchmark: "LoneMessage/sftp-40ms"},
	{title: "Folder to FTP, 40 ms away", benchmark: "LoneMessage/ftp-40ms"},
	{title: "JetStream to JetStream", benchmark: "LoneMessage/jetstream"},
}

var ledgerRows = []row{
	{title: "Three voters on one machine", benchmark: "Fates/three-voters", pkg: "runtime/ledger"},
	{title: "Applying entries on one replica", benchmark: "Fates/apply", pkg: "runtime/ledger"},
}

var failoverRows = []row{
	{title: "Takeover after a crash", benchmark: "Takeover/cold/runtime-killed/leader-elsewhere"},
	{title: "Takeover from a frozen node", benchmark: "Takeover/cold/node-gone/leader-elsewhere"},
	{title: "Takeover from a frozen node, fast profile", benchmark: "FastProfile/node-gone/leader-elsewhere", target: "800 ms"},
	{title: "Ordered flow after a crash, JetStream", benchmark: "Takeover/ordered/jetstream/runtime-killed", target: "5000 ms"},
	{title: "Ordered flow after a crash, RabbitMQ", benchmark: "Takeover/ordered/rabbitmq/runtime-killed", target: "5000 ms"},
	{title: "Ordered flow after a crash, embedded queue", benchmark: "Takeover/ordered/embedded/runtime-killed", target: "5000 ms"},
	{title: "Embedded queue pause, member frozen", benchmark: "QueuePause/member/frozen-owner-and-leader", pkg: "integration/queues", target: "6000 ms"},
	{title: "Embedded queue pause, member killed", benchmark: "QueuePause/member/killed-owner-and-leader", pkg: "integration/queues", target: "6000 ms"},
	{title: "Embedded queue pause, witness frozen", benchmark: "QueuePause/witness/frozen", pkg: "integration/queues", target: "1000 ms"},
}

const legend = `Costs are per message, with the peer's in parentheses. Syncs exclude the server's. Round trips go
to the server and include TCP handshakes; pipelined requests count once. A dash means not measured.
Settings are the defaults, except for stable_for: 0s, the file name and the poll schedule.
Tuned rows have the peer's window as max_in_flight, and track: none. A queue pause is one trial.`
