package intake

import (
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A file's fate outlives the file for a while. If the file is replaced and then put back with its
// time, that fate says "delivered", although the ports have the replacement. So a file counts as delivered
// only if no other content has been sent for its path since.

// indexLastSent follows a change of an item's fate.
func (t *fateTable) indexLastSent(key string, k *knownItem, f *pb.Fate) {
	if f == nil {
		if _, record := items.OrderOf(k.fate); t.lastSent[record] == k {
			delete(t.lastSent, record)
		}
		return
	}
	_, record := items.OrderOf(f)
	last := t.lastSent[record]
	newest := last == nil || last.fate.GetMessageId() < f.GetMessageId()
	if record != 0 && newest && items.IsPartlySent(f) && !items.IsCopy(key, f) {
		t.lastSent[record] = k
	}
}

// replacementOf returns the version that the ports got after a kept file with this fate, or nil.
func (t *fateTable) replacementOf(item *adapterpb.Item, fate *pb.Fate) *knownItem {
	if !item.GetKept() || !isDone(fate) || items.HasReceipts(fate) {
		return nil
	}
	return t.sentAfter(item, fate)
}

// isPutBack reports whether a removed file has returned after other content was sent for its path. It must
// have been gone, because a claimed file that the server fails to remove is listed beside newer versions.
func (t *removals) isPutBack(item *adapterpb.Item, fate *pb.Fate) bool {
	r := t.byKey[item.GetKey()]
	return r != nil && r.wasGone && isRemoved(fate) && t.fates.sentAfter(item, fate) != nil
}

// sentAfter returns the last version sent for a file's path, if it is newer than fate and has other content.
func (t *fateTable) sentAfter(item *adapterpb.Item, fate *pb.Fate) *knownItem {
	last := t.lastSent[items.RecordOf(items.Candidate{Item: item})]
	if last == nil || last.fate.GetMessageId() <= fate.GetMessageId() || !items.IsPartlySent(last.fate) {
		return nil
	}
	// Other sources can list several versions of a record together, and other settings can give other keys.
	path, _ := itemcontext.Find(item.GetContext(), "path")
	isFile := path != "" && path == item.GetRecord()
	replaces := item.GetRecurring() && item.GetRecord() != ""
	if isFile {
		replaces = !t.source.olderThanSettings(last.fate)
	}
	if !replaces || last.fate.GetContent() == fate.GetContent() {
		return nil
	}
	return last
}
