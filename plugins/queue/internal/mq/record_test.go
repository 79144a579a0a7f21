package mq

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestRecordKeepsItsNameThroughAQueue(t *testing.T) {
	sent := func(properties string) *Message {
		context := map[string]string{}
		for pair := range strings.FieldsSeq(properties) {
			name, value, _ := strings.Cut(pair, "=")
			context[name] = value
		}
		m, err := encode(&sdk.Message{Context: context, Parts: []sdk.MessagePart{sdk.InlinePart("", "", nil)}}, func(string) bool { return true })
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	const file = "sftp.directory=/in sftp.path=a.csv "
	for _, c := range []struct {
		first, second string
		ordered       bool
	}{
		{file + "sftp.size=1", file + "sftp.size=2", true},
		{file, file + "claim.directory=/claims", true},
		{file, file + "sftp.path=b.csv", false},
		{file, file + "sftp.directory=/other", false},
		{file + "fairlead.part=1", file + "fairlead.part=1", false},
		{file + "queue.origin.part=1", file + "queue.origin.part=2", false},
		{file, file + "fairlead.response_port=api", false},
		{file, file + "fairlead.error.port=api", false},
		{"batch.name=a batch.group=g", "batch.name=a batch.group=g", false},
		{"http.method=POST http.path=/orders", "http.method=POST http.path=/orders", false},
		{"http.method=PUT http.path=/x http.query=id=1", "http.method=PUT http.path=/x http.query=id=2", false},
		{"http.key=7", "http.key=7", true},
		{"sql.record=t7 sql.name=1", "sql.record=t7 sql.name=2", true},
		{"http.record=1 http.method=PUT", "http.record=1 http.method=DELETE", true},
		{"http.record=1 http.file_field=f http.name=a", "http.record=2 http.file_field=f http.name=a", false},
		{"queue.header.Kafka-Key=7", "queue.header.Kafka-Key=7", true},
		{"queue.header.Kafka-Key=7", "http.key=7", false},
	} {
		first, second := itemOf("1", sent(c.first)).Record, itemOf("2", sent(c.second)).Record
		if ordered := first != "" && first == second; ordered != c.ordered {
			t.Errorf("%s and %s have the records %q and %q, want the same one: %t", c.first, c.second, first, second, c.ordered)
		}
	}
	line := sent(file)
	line.Place = "topic/0/1"
	if got := itemOf("1", line).Record; got != "" {
		t.Errorf("a Kafka message without a key has the record %q", got)
	}
}
