package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// SecretExporter is a [Backend] whose secrets can be exported to another cluster.
type SecretExporter interface {
	// ExportSecrets returns all names and values as a JSON object, encrypted with the passphrase.
	ExportSecrets(ctx context.Context, passphrase string) ([]byte, error)
}

var backupRoutes = []*route{exportSecrets, createBackup}

var exportSecrets = newRoute(routes.Route{
	Pattern: "POST /v1/secret-export", ID: "exportSecrets", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Download all secrets, encrypted with a passphrase.",
	Body:    BackupRequest{},
	Media:   []string{binaryType}, FixedTimeout: true,
}, serveSecretExport)

var createBackup = newRoute(routes.Route{
	Pattern: "POST /v1/backup", ID: "createBackup", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Download a backup, encrypted with a passphrase. The trailer Fairlead-Backup reports whether it is incomplete.",
	Body:    BackupRequest{},
	Media:   []string{binaryType, "multipart/form-data"}, FixedTimeout: true,
}, serveBackup)

func serveSecretExport(s *Server) (http.Handler, bool) {
	backend, ok := s.backend.(SecretExporter)
	return s.timed(http.MethodPost, changeTimeout, func(w http.ResponseWriter, r *http.Request) {
		q, err := backupRequestOf(r)
		var data []byte
		if err == nil {
			data, err = backend.ExportSecrets(r.Context(), q.Passphrase)
		}
		if err != nil {
			s.fail(w, r, err)
			return
		}
		w.Header().Set("Content-Type", binaryType)
		_, _ = w.Write(data)
	}), ok
}

func backupRequestOf(r *http.Request) (q BackupRequest, err error) {
	err = decode(r, maxSmallBody, &q)
	if err == nil && q.Passphrase == "" {
		err = BadRequest("the passphrase is empty")
	}
	return q, err
}

// Backup is like [Client.CreateBackup], but returns the file in memory and no report.
func (c *Client) Backup(ctx context.Context, passphrase string) ([]byte, error) {
	return c.file(ctx, http.MethodPost, createBackup.path(), binaryType, BackupRequest{Passphrase: passphrase})
}

// ExportSecrets implements SecretExporter.
func (c *Client) ExportSecrets(ctx context.Context, passphrase string) ([]byte, error) {
	return c.file(ctx, http.MethodPost, exportSecrets.path(), binaryType, BackupRequest{Passphrase: passphrase})
}
