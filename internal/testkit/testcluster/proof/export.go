package proof

import (
	"bufio"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Row is a row of the export of deliveries, by column.
type Row map[string]string

// EachRow reads a node's export of deliveries as a user's program would.
func EachRow(ctx context.Context, c *api.Client, f apitypes.DeliveryFilter, do func(Row)) (*apitypes.Coverage, error) {
	export, err := c.DeliveryExport(ctx, f)
	if err != nil {
		return nil, err
	}
	defer export.Close()
	text := bufio.NewReader(export)
	if _, _, err := text.ReadRune(); err != nil { // the byte order mark
		return nil, err
	}
	table := csv.NewReader(text)
	columns, err := table.Read()
	for err == nil {
		var fields []string
		if fields, err = table.Read(); err == nil {
			row := Row{}
			for i, field := range fields {
				row[columns[i]] = field
			}
			do(row)
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read the export: %w", err)
	}
	return export.Coverage, nil
}

func (r Row) receipt() apitypes.DeliveryReceipt {
	at, _ := time.Parse(time.RFC3339Nano, r["time"])
	size, _ := strconv.ParseInt(r["size"], 10, 64)
	deployment, _ := strconv.ParseUint(r["deployment"], 10, 64)
	return apitypes.DeliveryReceipt{
		At: at, Node: r["node"], Deployment: deployment, Name: r["written"], Evidence: r["evidence"], Repeat: r["repeat"] != "",
		Parts: []apitypes.Checksum{{Size: size, SHA256: r["sha256"]}},
	}
}

// CheckExport returns everything that is wrong with an export of all deliveries, which has the latest row
// first. A crash excuses nothing that the journal covers. list has the same messages.
func (t *Truth) CheckExport(rows []Row, coverage *apitypes.Coverage, list *apitypes.MessageList) []Finding {
	c := &checker{Truth: t, list: messagesOf(rows, list), proven: map[*Arrival]bool{}, names: map[string]int{}}
	c.list.Coverage = coverage
	c.countNames()
	c.eachPort(c.checkReceipts)
	c.checkRepeatedRows(rows)
	fromHistory := len(coverage.Notes) > 0
	switch {
	case coverage.Complete:
		c.checkArrivalsHaveReceipts()
	case !t.Untracked && !t.Restored && (!t.Crashed || !fromHistory):
		c.report(Unproven, nil, "the export is incomplete: %s", coverage.Summary())
	}
	if !t.Busy {
		c.compareWith(list)
	}
	for i := range c.found {
		c.found[i].Detail = "in the export, " + c.found[i].Detail
	}
	return c.found
}

// messagesOf returns the messages of an export. Each port has the outcome of its latest row, or a receipt.
func messagesOf(rows []Row, list *apitypes.MessageList) *apitypes.MessageList {
	exported := &apitypes.MessageList{}
	index := map[string]int{}
	for _, row := range slices.Backward(rows) {
		if _, known := index[row["message"]]; !known {
			index[row["message"]] = len(exported.Messages)
			exported.Messages = append(exported.Messages, apitypes.Message{ID: row["message"], Name: row["name"], Location: row["location"]})
		}
		addRow(&exported.Messages[index[row["message"]]], row)
	}
	for _, listed := range list.Messages {
		if i, known := index[listed.ID]; known {
			exported.Messages[i].Parts = listed.Parts // the export lacks the size
		}
	}
	return exported
}

func addRow(m *apitypes.Message, row Row) {
	if row["port"] == "" {
		m.Outcome = row["outcome"]
		return
	}
	i := slices.IndexFunc(m.Ports, func(p apitypes.PortOutcome) bool { return p.Port == row["port"] })
	if i < 0 {
		i = len(m.Ports)
		m.Ports = append(m.Ports, apitypes.PortOutcome{Port: row["port"]})
	}
	p := &m.Ports[i]
	p.Batch = row["batch"]
	if len(p.Receipts) == 0 {
		p.Outcome = row["outcome"]
	}
	if row["evidence"] != "" {
		p.Receipts = append(p.Receipts, row.receipt())
	}
}

// checkRepeatedRows finds the rows of a proposal that was committed twice.
func (c *checker) checkRepeatedRows(rows []Row) {
	seen := map[[5]string]bool{}
	for _, row := range rows {
		key := [5]string{row["message"], row["port"], row["outcome"], row["time"], row["batch"]}
		if seen[key] {
			c.report(FalseReceipt, nil, "message %s has the same row twice at port %s", row["message"], row["port"])
		}
		seen[key] = true
	}
}

// compareWith requires the export and a list to agree about each finished message.
func (c *checker) compareWith(list *apitypes.MessageList) {
	exported := map[string]*apitypes.Message{}
	for i := range c.list.Messages {
		exported[c.list.Messages[i].ID] = &c.list.Messages[i]
	}
	for i := range list.Messages {
		listed := &list.Messages[i]
		if listed.Outcome == "" || listed.Split { // its parts have the rows
			continue
		}
		m := exported[listed.ID]
		if m == nil {
			m = &apitypes.Message{}
		}
		if len(listed.Ports) == 0 {
			c.compare(listed, "its end", listed.Outcome, m.Outcome)
		}
		for _, p := range listed.Ports {
			want := p.Outcome
			if isCarriedOver(listed, &p, list) {
				want = "" // a second row would look like a duplicate
			}
			c.compare(listed, p.Port, want, m.OutcomeAt(p.Port))
		}
	}
}

// isCarriedOver reports whether a delivery's receipt belongs to an earlier location's message for the same item.
func isCarriedOver(m *apitypes.Message, p *apitypes.PortOutcome, list *apitypes.MessageList) bool {
	if p.Outcome != apitypes.OutcomeDelivered || len(p.Receipts) > 0 {
		return false
	}
	return slices.ContainsFunc(list.Messages, func(earlier apitypes.Message) bool {
		sameItem := earlier.Key == m.Key && earlier.Location != m.Location
		return sameItem && slices.ContainsFunc(earlier.Ports, func(at apitypes.PortOutcome) bool { return at.Port == p.Port && len(at.Receipts) > 0 })
	})
}

// compare accepts a missing row if the history has what a failed owner did not commit.
func (c *checker) compare(m *apitypes.Message, at, listed, exported string) {
	uncommitted := exported == "" && (c.Crashed || c.Untracked)
	admitsDoubt := exported == apitypes.OutcomeUnknown && c.Crashed && listed == apitypes.OutcomeDelivered
	if listed != exported && !uncommitted && !admitsDoubt {
		c.report(FalseOutcome, m, "is %q at %s, but %q in a list", exported, at, listed)
	}
}
