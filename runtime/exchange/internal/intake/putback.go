package intake

import (
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A kept file's fate outlives the file by AbsentGrace. If the file is replaced and then put back with its
// time, that fate says "delivered", although the ports have the replacement. So a file counts as delivered
// only if no other content has been sent for its path since.

// indexLastSent follows a change of a kept item's fate.
func (t *fateTable) indexLastSent(k *knownItem, f *pb.Fate) {
	if f == nil && k.fate.GetLikeness() != 0 {
		if _, record := items.OrderOf(k.fate); t.lastSent[record] == k {
			delete(t.lastSent, record)
		}
	}
	if f.GetLikeness() == 0 || !items.IsPartlySent(f) {
		return
	}
	_, record := items.OrderOf(f)
	last := t.lastSent[record]
	newest := last == nil || last.fate.GetMessageId() < f.GetMessageId()
	if record != 0 && newest {
		t.lastSent[record] = k
	}
}

// replacementOf returns the version that the ports got after a listed file with this fate, or nil.
func (t *fateTable) replacementOf(item *adapterpb.Item, fate *pb.Fate) *knownItem {
	if !item.GetKept() || !isDone(fate) || items.HasReceipts(fate) {
		return nil
	}
	last := t.lastSent[items.RecordOf(items.Candidate{Item: item})]
	if last == nil || last.fate.GetMessageId() <= fate.GetMessageId() || !items.IsPartlySent(last.fate) {
		return nil
	}
	// Other sources can list several versions of a record together, and other settings can give other keys.
	path, _ := itemcontext.Find(item.GetContext(), "path")
	isFile := path != "" && path == item.GetRecord()
	if !isFile || t.source.olderThanSettings(last.fate) || last.fate.GetContent() == fate.GetContent() {
		return nil
	}
	return last
}
