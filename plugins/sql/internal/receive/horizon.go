package receive

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// recheckAfter is how soon a row that waits for a transaction is listed again.
const recheckAfter = 500 * time.Millisecond

// listBehindTransactions is listAhead, and also tracks which rows must wait. Only a transaction that was
// open when a row appeared can commit an earlier one. The first listing after its end has those rows.
func (c *cursor) listBehindTransactions(ctx context.Context) error {
	if !c.p.mayLoseRows() {
		return c.listAhead(ctx)
	}
	began := time.Now()
	if err := c.horizon.RemoveEnded(ctx); err != nil {
		return err
	}
	if err := c.listAhead(ctx); err != nil {
		return err
	}
	appeared := make(map[string]time.Time, len(c.ahead))
	var newRow key
	for _, it := range c.ahead {
		if c.appeared[it.Key].IsZero() {
			newRow = it.Handle.(key)
		}
		appeared[it.Key] = cmp.Or(c.appeared[it.Key], began)
	}
	if newRow != nil {
		if err := c.horizon.AddOpen(ctx, began, newRow[0].Kind); err != nil {
			return err
		}
	}
	c.appeared = appeared
	warning := ""
	if session, since := c.horizon.Oldest(); session != "" && time.Since(since) >= stallAlertAfter {
		warning = fmt.Sprintf("rows have waited since %s for an older transaction (%s) on the server of %s; commit or terminate that transaction",
			since.UTC().Format(time.RFC3339), session, c.p.Target())
	}
	c.warnings.set("transaction", warning)
	c.notes.set("transaction", c.blindNotice())
	return nil
}

// delay returns how long a row must have been listed. Omitting a row instead would erase the delivery
// state that it has from an earlier owner.
func (c *cursor) delay(it sdk.Item) time.Duration {
	if at, ahead := c.appeared[it.Key]; ahead && c.horizon.Holds(at) {
		return max(c.p.CommitDelay.D(), time.Since(at)+recheckAfter)
	}
	return c.p.CommitDelay.D()
}

// blindNotice says what can be missed if the server does not show its open transactions.
func (c *cursor) blindNotice() string {
	if c.horizon.Hidden == "" {
		return ""
	}
	return fmt.Sprintf("rows of a transaction that outlasts commit_delay (%s) are never delivered if the cursor has passed %d more rows, and may raise no alert, because %s",
		c.p.CommitDelay.D(), maxSpans*spanRows, c.horizon.Hidden)
}
