package apitypes

// BackupRequest is the body of POST /v1/backup and POST /v1/secret-export. The response is the
// encrypted file.
type BackupRequest struct {
	Passphrase string `json:"passphrase" jsonschema:"required"`
	// NoJournal leaves the journal, with its receipts and events, out of a backup.
	NoJournal bool `json:"no_journal,omitempty"`
}
