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

func kafkaMapped(b *testing.B) flowMaker {
	const program = `{id, buyer: (.customer | ascii_upcase), items: [.lines[] | {sku, amount: (.qty * .price)}]}`
	k := startRealKafka(b)
	return func(n int) flow { return mapped(k.into(b, k.source(b, n, jsonOrder)), "", program) }
}

func csvMapped(b *testing.B) flowMaker {
	const (
		steps   = "{step: split, with: {format: csv}}, {step: convert, with: {from: csv, to: json, json_style: object}}, "
		program = `{id, buyer: (.customer | ascii_upcase), sku, amount: ((.qty | tonumber) * (.price | tonumber))}`
	)
	k := startRealKafka(b)
	return func(n int) (f flow) {
		rows := []byte("id,customer,sku,qty,price,day\n")
		for i := range n {
			rows = fmt.Appendf(rows, "<end %d>,customer %d,A-%05d,%d,%d.90,2027-01-05\n", i, i%5000, i, 1+i%9, i%500)
		}
		dir := b.TempDir()
		mustSucceed(b, os.WriteFile(filepath.Join(dir, "orders.csv"), rows, 0o644))
		f.receive = fmt.Sprintf("adapter: file, endpoint: {directory: %q, %s}", dir, completeFiles)
		f.camel = []string{"FROM=file:" + dir + "?" + camelPolling, "CSV=1"}
		return mapped(k.into(b, f), steps, program)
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
