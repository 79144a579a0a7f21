package natsstore

import (
	"context"
	"time"

	"github.com/djherbis/times"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// RestoreTombstones completes the recovery of a checked store from a power cut. No server may be running.
//
// A replica deletes a block as soon as its messages are gone, but syncs the next block later. After a
// power cut, its blocks can therefore end before its snapshot, and it waits for a leader to send the rest.
// If every replica waits, there is never a leader. A follower may really lack those messages, but the last
// leader had them all. It gets a tombstone in their place, and replays its Raft log from there.
func (d Dir) RestoreTombstones(ctx context.Context, server string) error {
	for _, group := range d.streamGroups() {
		if err := d.restoreTombstone(ctx, group, PeerID(server)); err != nil {
			return err
		}
	}
	return nil
}

func (d Dir) restoreTombstone(ctx context.Context, group, peer string) error {
	snap := lastSnapshot(group)
	stream := streamOf(group)
	if snap.lastSequence == 0 || stream == "" {
		return nil
	}
	dir := d.StreamDir(stream)
	_, empty, err := listBlocks(dir)
	if err != nil || len(empty) == 0 {
		return err
	}
	// An older block was synced for the snapshot. If it is empty, it is damaged, and other replicas have its messages.
	taken := created(snap.path)
	if !created(empty[0]).After(taken) {
		return nil
	}
	leader, err := lastLeader(group, snap.index)
	if err != nil || leader != peer {
		return err
	}
	scan, err := d.ScanBlocks(ctx, dir, func(int) {})
	if err != nil || scan.Highest >= snap.lastSequence {
		return err
	}
	if err := remove(indexFile(dir)); err != nil {
		return err
	}
	return durable.Replace(empty[0], tombstone(empty[0], snap.lastSequence, taken))
}

// created returns when a file was created, or the zero time if the file system does not record that.
func created(path string) time.Time {
	info, err := times.Stat(path)
	if err != nil || !info.HasBirthTime() {
		return time.Time{}
	}
	return info.BirthTime()
}
