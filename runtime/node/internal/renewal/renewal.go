// Package renewal notices when a certificate that an endpoint reads with ${file:} has been
// replaced, so that the endpoint can be reopened as it is after a change of a secret. It also
// notices a repaired CA file, without which the endpoint may have failed to open. For a listener, any file counts,
// because it may hold the token of a sender who is being revoked.
package renewal

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/runtime/config"
)

const (
	pollInterval = 5 * time.Second
	// retryInterval is the time between checks of files that are unusable and have not changed. A
	// check may run the programs of ${command:} references.
	retryInterval = time.Minute
	pemHeader     = "-----BEGIN CERTIFICATE-----"
)

// Endpoint identifies a receive location or send port.
type Endpoint struct {
	Name    string
	Receive bool
}

// Config configures a Watcher.
type Config struct {
	// Resolve resolves the references in an endpoint's properties.
	Resolve func(context.Context, map[string]any) ([]byte, error)
	// Deployed reports whether an endpoint still exists.
	Deployed func(Endpoint) bool
	// Listens, if not nil, reports whether an endpoint is a listener.
	Listens func(Endpoint) bool
	Log     *slog.Logger
}

// Watcher counts the renewals of each endpoint. Safe for concurrent use.
type Watcher struct {
	cfg     Config
	addedCh chan struct{}

	mu        sync.Mutex
	endpoints map[Endpoint]*watched
	renewedCh chan struct{} // closed and replaced after a renewal
}

type watched struct {
	paths, caFiles []string
	// Watcher.mu guards these three.
	properties map[string]any
	renewals   uint64
	warning    string

	// Only Run uses the rest.
	known         bool
	inUse, latest digest
	checkAt       time.Time
	// broken means that the files were unusable, so an attempt to open the endpoint may have failed.
	broken bool
}

// digest identifies the content of the files that hold certificates and their keys, of those that hold
// other text, and of all files.
type digest struct{ certificates, others, all [sha256.Size]byte }

// New returns a Watcher. Call Run to start it.
func New(cfg Config) *Watcher {
	return &Watcher{cfg: cfg, addedCh: make(chan struct{}, 1), endpoints: map[Endpoint]*watched{}, renewedCh: make(chan struct{})}
}

// Renewals watches an endpoint and returns how often its certificates were replaced. It reads no
// files, so it never blocks.
func (w *Watcher) Renewals(name string, receive bool, properties map[string]any) uint64 {
	id, paths, caFiles := Endpoint{name, receive}, config.ReferencedFiles(properties), caFilesOf(properties)
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(paths)+len(caFiles) == 0 {
		delete(w.endpoints, id)
		return 0
	}
	e := w.endpoints[id]
	if e == nil || !slices.Equal(e.paths, paths) || !slices.Equal(e.caFiles, caFiles) {
		e = &watched{paths: paths, caFiles: caFiles}
		w.endpoints[id] = e
		select {
		case w.addedCh <- struct{}{}:
		default:
		}
	}
	e.properties = properties
	return e.renewals
}

// Warnings describes the renewals that are incomplete.
func (w *Watcher) Warnings() map[Endpoint]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	warnings := map[Endpoint]string{}
	for id, e := range w.endpoints {
		if e.warning != "" {
			warnings[id] = e.warning
		}
	}
	return warnings
}

// Renewed returns a channel that is closed after the next renewal.
func (w *Watcher) Renewed() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.renewedCh
}

// Run polls the files until ctx is done.
func (w *Watcher) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.addedCh:
		case <-time.After(pollInterval):
		}
		w.mu.Lock()
		endpoints := maps.Clone(w.endpoints)
		w.mu.Unlock()
		for id, e := range endpoints {
			if w.cfg.Deployed(id) {
				w.poll(ctx, id, e)
				continue
			}
			w.mu.Lock()
			delete(w.endpoints, id)
			w.mu.Unlock()
		}
	}
}

// poll counts a renewal once the files have stopped changing and the endpoint could open with them.
func (w *Watcher) poll(ctx context.Context, id Endpoint, e *watched) {
	now := digestOf(e.paths)
	if !e.known {
		e.known, e.inUse = true, now
	}
	if now != e.latest {
		e.latest, e.checkAt = now, time.Now().Add(pollInterval)
	}
	// A listener must not keep a revoked token, even if it then cannot open.
	revokes := now.others != e.inUse.others && w.cfg.Listens != nil && w.cfg.Listens(id)
	if !revokes && slices.ContainsFunc(e.caFiles, lacksCertificates) { // the adapter reports it
		e.broken, e.checkAt = true, time.Now().Add(2*pollInterval)
		return
	}
	changed := revokes || now.certificates != e.inUse.certificates
	if !changed && !e.broken || time.Now().Before(e.checkAt) {
		return
	}
	w.mu.Lock()
	properties := e.properties
	w.mu.Unlock()
	err := w.check(ctx, properties)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil && !revokes {
		e.warning = "a changed file cannot be used, so the endpoint cannot reopen: " + mask.Text(err.Error()) + "; check " + strings.Join(e.paths, ", ")
		e.broken, e.checkAt = true, time.Now().Add(retryInterval)
		w.cfg.Log.Warn("a changed file cannot be used; keeping the previous content", "endpoint", id.Name, "files", e.paths, "error", err)
		return
	}
	e.inUse, e.broken, e.warning = now, err != nil, ""
	w.cfg.Log.Info("a file has changed; reopening the endpoint", "endpoint", id.Name)
	e.renewals++
	close(w.renewedCh)
	w.renewedCh = make(chan struct{})
}

func digestOf(paths []string) (d digest) {
	hasCertificate := false
	for _, path := range paths {
		text, _ := config.ReadReferenced(path) // check reports the error
		d.all = sha256.Sum256(append(d.all[:], text...))
		hasCertificate = hasCertificate || strings.Contains(text, pemHeader)
		if strings.Contains(text, "-----BEGIN") {
			d.certificates = sha256.Sum256(append(d.certificates[:], text...))
		} else if text != "" {
			d.others = sha256.Sum256(append(d.others[:], text...))
		}
	}
	if !hasCertificate { // check cannot verify other keys, such as SSH keys
		clear(d.certificates[:])
	}
	return d
}

func caFilesOf(properties map[string]any) (paths []string) {
	for _, name := range []string{"ca_file", "client_ca_file"} {
		if path, _ := properties[name].(string); filepath.IsAbs(path) && !strings.Contains(path, "${") {
			paths = append(paths, path)
		}
	}
	return paths
}

// lacksCertificates assumes that a large file is a vendor's bundle, and does not read it.
func lacksCertificates(path string) bool {
	const large = 32 << 10
	if info, err := os.Stat(path); err == nil && info.Size() > large {
		return false
	}
	text, err := config.ReadReferenced(path)
	return err != nil || !strings.Contains(text, pemHeader)
}

// check returns an error if a renewal is incomplete.
func (w *Watcher) check(ctx context.Context, properties map[string]any) error {
	data, err := w.cfg.Resolve(ctx, properties)
	if err != nil {
		return err
	}
	var resolved map[string]any
	if err := json.Unmarshal(data, &resolved); err != nil {
		return err
	}
	return checkCertificates(resolved)
}

// checkCertificates checks the properties that package netconf defines, at any depth.
func checkCertificates(properties map[string]any) error {
	for name, value := range properties {
		var err error
		switch value := value.(type) {
		case map[string]any:
			err = checkCertificates(value)
		case string:
			prefix, isCertificate := strings.CutSuffix(name, "certificate")
			if key, ok := properties[prefix+"key"].(string); ok && isCertificate {
				_, err = tls.X509KeyPair(certificates.CleanPEM(value), certificates.CleanPEM(key))
			} else if name == "client_ca" && !x509.NewCertPool().AppendCertsFromPEM(certificates.CleanPEM(value)) {
				err = errors.New("client_ca has no certificate in PEM format")
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
