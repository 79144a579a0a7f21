package apitypes

// BackupRequest is the body of POST /v1/backup. The response is the backup file.
type BackupRequest struct {
	Passphrase string `json:"passphrase"`
}
