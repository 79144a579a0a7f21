package apitypes

// BackupRequest is the body of POST /v1/backup and POST /v1/secret-export. The response is the
// encrypted file.
type BackupRequest struct {
	Passphrase string `json:"passphrase" jsonschema:"required"`
	// NoJournal leaves the journal, with its receipts and events, out of a backup.
	NoJournal bool `json:"no_journal,omitempty"`
	// Multipart asks for a backup as multipart/form-data, for clients that cannot read a trailer. The
	// part "backup" has the file, and the part "report" what the trailer would have.
	Multipart bool `json:"multipart,omitempty"`
}

// MinPassphrase is the minimum length of a passphrase that a user types for a backup. The API accepts a
// shorter one, so that a scheduled backup never stops.
const MinPassphrase = 12
