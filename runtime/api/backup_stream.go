package api

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
	"time"
)

const (
	// BackupTimeout limits a whole backup.
	BackupTimeout = 12 * time.Hour
	// backupTrailer is the HTTP trailer with the BackupReport, as JSON.
	backupTrailer = "Fairlead-Backup"
	// maxTrailer is well below the 4 KiB that Go's client accepts.
	maxTrailer = 3000
)

// BackupReport describes a finished backup.
type BackupReport struct {
	// Incomplete is true if the backup is outdated or lacks messages. Warnings has the reasons.
	Incomplete bool     `json:"incomplete,omitempty"`
	Warnings   []string `json:"warnings,omitempty"`
}

// BackupCreator is a [Backend] that can back up its cluster.
type BackupCreator interface {
	// CreateBackup writes the ledger, its secrets and the stored messages, encrypted with the
	// passphrase. After an error, the output is unusable.
	CreateBackup(ctx context.Context, q BackupRequest, w io.Writer) (BackupReport, error)
}

func serveBackup(s *Server) (http.Handler, bool) {
	backend, ok := s.backend.(BackupCreator)
	return s.timed(http.MethodPost, BackupTimeout, func(w http.ResponseWriter, r *http.Request) {
		rc := http.NewResponseController(w)
		_ = rc.SetReadDeadline(time.Now().Add(changeTimeout))
		q, err := backupRequestOf(r)
		if err != nil {
			s.fail(w, r, err)
			return
		}
		_ = rc.SetReadDeadline(time.Now().Add(BackupTimeout))
		body := &backupResponse{w: w, file: w}
		if q.Multipart {
			body.form = multipart.NewWriter(w)
		}
		switch report, err := backend.CreateBackup(r.Context(), q, body); {
		case err == nil:
			body.finish(report)
		case !body.started:
			s.fail(w, r, err)
		default:
			s.log.Warn("backup failed", "error", err)
			// Abort, so that the client does not mistake the truncated file for the whole.
			panic(http.ErrAbortHandler)
		}
	}), ok
}

// trailer omits the warnings that do not fit.
func (r BackupReport) trailer() string {
	all := r.Warnings
	for n := len(all); ; {
		encoded, _ := json.Marshal(r) // never fails
		if len(encoded) <= maxTrailer {
			return string(encoded)
		}
		n /= 2
		r.Warnings = append(all[:n:n], fmt.Sprintf("See the node's log for %d more warnings", len(all)-n))
	}
}

// backupResponse sends the headers with the first write, so that an early error can be reported.
type backupResponse struct {
	w       http.ResponseWriter
	form    *multipart.Writer // nil if the response is the file alone
	file    io.Writer
	started bool
}

func (b *backupResponse) Write(data []byte) (int, error) {
	_ = http.NewResponseController(b.w).SetWriteDeadline(time.Now().Add(changeTimeout))
	if !b.started {
		if err := b.start(); err != nil {
			return 0, err
		}
	}
	return b.file.Write(data)
}

func (b *backupResponse) start() error {
	b.started = true
	if b.form == nil {
		b.w.Header().Set("Content-Type", binaryType)
		b.w.Header().Set("Trailer", backupTrailer)
		return nil
	}
	b.w.Header().Set("Content-Type", b.form.FormDataContentType())
	part, err := b.form.CreateFormFile("backup", "backup.age")
	if err == nil {
		b.file = part
	}
	return err
}

// finish ignores errors, because the client notices a form without its end.
func (b *backupResponse) finish(report BackupReport) {
	if b.form == nil {
		b.w.Header().Set(backupTrailer, report.trailer())
		return
	}
	_ = b.form.WriteField("report", report.trailer())
	_ = b.form.Close()
}

var _ BackupCreator = (*Client)(nil)

// CreateBackup implements BackupCreator.
func (c *Client) CreateBackup(ctx context.Context, q BackupRequest, w io.Writer) (report BackupReport, err error) {
	resp, err := c.send(ctx, http.MethodPost, createBackup.path(), binaryType, q)
	if err != nil {
		return report, err
	}
	defer func() { _ = resp.Body.Close() }()
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), binaryType) {
		return report, c.notANode(resp)
	}
	if _, err := io.Copy(w, resp.Body); err != nil {
		return report, fmt.Errorf("download the backup: %w", err)
	}
	trailer := resp.Trailer.Get(backupTrailer)
	if trailer == "" {
		report.Warnings = []string{"The backup may lack the embedded queues: a proxy dropped the node's report"}
		return report, nil
	}
	err = json.Unmarshal([]byte(trailer), &report)
	return report, err
}
