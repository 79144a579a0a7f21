package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func jsonOrder(i int) []byte {
	var lines []string
	for line := range 10 {
		lines = append(lines, fmt.Sprintf(`{"sku":"A-%05d","text":"Pencil, soft, with an eraser, box of twelve","qty":%d,"price":%d.90}`, i+line, 1+line, i%500))
	}
	return fmt.Appendf(nil, `{"id":"<end %d>","customer":"customer %d","lines":[%s]}`, i, i%5000, strings.Join(lines, ","))
}

// mapped gives both products the same program. before has Fairlead's earlier steps.
func mapped(f flow, before, program string) flow {
	f.receive += fmt.Sprintf(", steps: [%s{step: transform, with: {program: %q}}]", before, program)
	f.camel = append(f.camel, "JQ="+program)
	return f
}

const (
	orderProgram = `{id, buyer: (.customer | ascii_upcase), items: [.lines[] | {sku, amount: (.qty * .price)}]}`
	rowProgram   = `{id, buyer: (.customer | ascii_upcase), sku, amount: ((.qty | tonumber) * (.price | tonumber))}`
)

// mappedInBulk is like mapped, but Fairlead runs a program that yields whole records.
func mappedInBulk(f flow, before, program, perRecord string) flow {
	f.receive += fmt.Sprintf(", steps: [%s{step: transform, with: {program: %q}}]", before, fmt.Sprintf(perRecord, program))
	f.send = strings.Replace(f.send, "topic:", "split: {format: records}, topic:", 1)
	f.camel = append(f.camel, "JQ="+program)
	return f
}

func kafkaMapped(b *testing.B) flowMaker {
	k := startRealKafka(b)
	return func(n int) flow { return mapped(k.into(b, k.source(b, n, jsonOrder)), "", orderProgram) }
}

func kafkaMappedInBulk(b *testing.B) flowMaker {
	k := startRealKafka(b)
	return func(n int) flow {
		f := k.into(b, k.source(b, n, jsonOrder))
		f.receive = strings.Replace(f.receive, "topic:", "batch: {format: records, bytes: 1000000, wait: 100ms}, topic:", 1)
		return mappedInBulk(f, "", orderProgram, "{key, headers, value: (.value | fromjson | %s)}")
	}
}

// csvSource returns a flow from a folder, in which each pass is one file.
func csvSource(b *testing.B, n int) (f flow) {
	dir, staged := b.TempDir(), filepath.Join(b.TempDir(), "orders.csv")
	f.feed = func(from, to int) func() {
		rows := []byte("id,customer,sku,qty,price,day\n")
		for i := from; i < to; i++ {
			rows = fmt.Appendf(rows, "<end %d>,customer %d,A-%05d,%d,%d.90,2027-01-05\n", i, i%5000, i, 1+i%9, i%500)
		}
		mustSucceed(b, os.WriteFile(staged, rows, 0o644))
		return func() { mustSucceed(b, os.Rename(staged, filepath.Join(dir, fmt.Sprintf("orders-%d.csv", from)))) }
	}
	if n > 0 {
		f.feed(0, n)()
	}
	f.receive = fmt.Sprintf("adapter: file, endpoint: {directory: %q, %s}", dir, completeFiles) + polled
	f.camel = []string{"FROM=file:" + dir + "?" + camelPolling, "CSV=1"}
	return f
}

func csvMapped(b *testing.B) flowMaker {
	const steps = "{step: split, with: {format: csv}}, {step: convert, with: {from: csv, to: json, json_style: object}}, "
	k := startRealKafka(b)
	return func(n int) flow { return mapped(k.into(b, csvSource(b, n)), steps, rowProgram) }
}

func csvMappedInBulk(b *testing.B) flowMaker {
	const steps = "{step: convert, with: {from: csv, to: json, json_style: lines}}, "
	k := startRealKafka(b)
	return func(n int) flow {
		return mappedInBulk(k.into(b, csvSource(b, n)), steps, rowProgram, "{key: .customer, value: %s}")
	}
}

func kafkaRouted(b *testing.B) flowMaker {
	k := startRealKafka(b)
	return func(n int) flow {
		odd, even := k.into(b, k.source(b, n, plainRecord)), k.into(b, flow{})
		f := odd
		f.other = even.send
		f.camel = append(f.camel, strings.Replace(even.camel[0], "TO", "OTHER", 1))
		f.tuned = append(f.tuned, strings.Replace(even.tuned[0], "TO", "OTHER", 1))
		f.count = func() int { return odd.count() + even.count() }
		f.contents = func() []string { return append(odd.contents(), even.contents()...) }
		return f
	}
}
