package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// verifiedBackup is the output of `restore --verify-only`.
type verifiedBackup struct {
	File         string    `json:"file"`
	ClusterName  string    `json:"cluster_name"`
	At           time.Time `json:"at"`
	Applications []string  `json:"applications"`
	// Queues has the embedded queues and stores. StoredMessages counts the messages from the nodes' disks.
	Queues         []string `json:"queues"`
	StoredMessages int      `json:"stored_messages"`
	// JournalSince is how far back the journal has receipts.
	JournalSince *time.Time `json:"journal_since,omitempty"`
	api.BackupReport
}

// verifyBackup reports on a backup whose file has been read without error.
func (c *cli) verifyBackup(file string, b backup) error {
	if b.state.GetVersion() > ledger.MachineVersion {
		return fmt.Errorf("%s: %w", file, ledger.ErrTooOld)
	}
	if err := b.checkSecrets(); err != nil {
		return fmt.Errorf("%s is not a valid backup: %w", file, err)
	}
	v := verifiedBackup{
		File: file, ClusterName: b.GetCluster(), At: time.UnixMilli(b.GetAtMs()).UTC(),
		Applications: api.List(slices.Sorted(maps.Keys(ledger.Applications(b.state)))),
		Queues:       api.List(withoutInternal(b.streams())), StoredMessages: len(b.content),
		JournalSince: b.receiptsSince(), BackupReport: b.report(),
	}
	if err := c.print(v, v.table); err != nil {
		return err
	}
	if v.Incomplete {
		return &statusError{exitUnreachable}
	}
	return nil
}

func (b backup) checkSecrets() error {
	for name, secret := range b.state.GetVault().GetSecrets() {
		key, err := secrets.ParseKey(b.GetKey())
		if err == nil {
			_, err = key.Open(name, secret.GetSealed())
		}
		if err != nil {
			return fmt.Errorf("decrypt secret %s: %w", name, err)
		}
	}
	return nil
}

// streams returns the names of the streams that the backup has.
func (b backup) streams() []string {
	return slices.DeleteFunc(b.manifest.Names(), func(name string) bool { return b.manifest.Unavailable[name] != "" })
}

// report returns the result of `fairlead backup`. Releases up to 0.5.0 did not record whether a backup
// is complete, so theirs are judged by their content.
func (b backup) report() api.BackupReport {
	r := api.BackupReport{Incomplete: b.GetIncomplete(), Warnings: b.GetWarnings()}
	if b.Incomplete != nil {
		return r
	}
	r.Incomplete = len(b.streams()) < len(b.manifest.Names())
	if b.manifest == nil {
		r.Incomplete = len(r.Warnings) > 0 // without a dump, every warning is about missing data
		r.Warnings = append(r.Warnings, "This backup contains no embedded queues or batches")
	}
	if nodes := slices.Sorted(maps.Keys(b.content.Lacking(b.state))); len(nodes) > 0 {
		r.Incomplete = true
		r.Warnings = append(r.Warnings, "This backup is from an older version, which left out the messages on the disks of "+strings.Join(nodes, ", "))
	}
	return r
}

func (v verifiedBackup) table(p *page) {
	if v.Incomplete {
		p.linef(warn, "%s can be restored, but is incomplete", v.File)
	} else {
		p.linef(good, "%s is intact and can be restored", v.File)
	}
	p.facts([]fact{
		{"cluster", v.ClusterName}, {"taken", v.At.Format(time.RFC3339)}, {"applications", strings.Join(v.Applications, ", ")},
		{"queues", strings.Join(v.Queues, ", ")}, {"messages on disk", strconv.Itoa(v.StoredMessages)}, journalFact(v.JournalSince),
	})
	for _, warning := range v.Warnings {
		p.linef(warn, "%s", warning)
	}
}
