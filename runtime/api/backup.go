package api

import (
	"context"
	"io"
	"net/http"
	"strings"
)

// BackupMaker is a [Backend] that can back up its cluster.
type BackupMaker interface {
	// Backup returns the ledger with its secrets, encrypted with the passphrase.
	Backup(ctx context.Context, passphrase string) ([]byte, error)
}

// SecretExporter is a [Backend] whose secrets can be exported to another cluster.
type SecretExporter interface {
	// ExportSecrets returns all names and values as a JSON object, encrypted with the passphrase.
	ExportSecrets(ctx context.Context, passphrase string) ([]byte, error)
}

const sealedType = "application/octet-stream"

func (s *Server) backupRoutes(mux *router) {
	if maker, ok := s.backend.(BackupMaker); ok {
		mux.Handle("/v1/backup", s.sealed(maker.Backup))
	}
	if exporter, ok := s.backend.(SecretExporter); ok {
		mux.Handle("/v1/secret-export", s.sealed(exporter.ExportSecrets))
	}
}

// sealed serves a file that is encrypted with the request's passphrase.
func (s *Server) sealed(file func(ctx context.Context, passphrase string) ([]byte, error)) http.Handler {
	return s.timed(http.MethodPost, changeTimeout, func(w http.ResponseWriter, r *http.Request) {
		var q BackupRequest
		err := decode(r, maxSmallBody, &q)
		if err == nil && q.Passphrase == "" {
			err = BadRequest("the passphrase is empty")
		}
		var data []byte
		if err == nil {
			data, err = file(r.Context(), q.Passphrase)
		}
		if err != nil {
			s.fail(w, r, err)
			return
		}
		w.Header().Set("Content-Type", sealedType)
		_, _ = w.Write(data)
	})
}

var _ BackupMaker = (*Client)(nil)

// Backup implements BackupMaker.
func (c *Client) Backup(ctx context.Context, passphrase string) ([]byte, error) {
	return c.file(ctx, http.MethodPost, "/v1/backup", sealedType, BackupRequest{Passphrase: passphrase})
}

// ExportSecrets implements SecretExporter.
func (c *Client) ExportSecrets(ctx context.Context, passphrase string) ([]byte, error) {
	return c.file(ctx, http.MethodPost, "/v1/secret-export", sealedType, BackupRequest{Passphrase: passphrase})
}

// Metrics returns the node's metrics in the Prometheus text format.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	return c.file(ctx, http.MethodGet, "/metrics", "text/plain", nil)
}

// file returns the body of a response that is not JSON.
func (c *Client) file(ctx context.Context, method, path, kind string, body any) ([]byte, error) {
	resp, err := c.send(ctx, method, path, kind, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), kind) {
		return nil, c.notANode(resp)
	}
	data, err := io.ReadAll(resp.Body) // fails if the response is truncated
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}
	return data, nil
}
