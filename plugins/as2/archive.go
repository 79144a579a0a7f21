package main

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
)

// The end of a proof's file name says what it proves.
const (
	sentSuffix        = "-sent.tar"
	receivedSuffix    = "-received.tar"
	unconfirmedSuffix = "-unconfirmed.tar" // our MDN may be unsent, or the partner's has failed verification
	originalSuffix    = "-original.tar"    // no MDN, although the message may have been delivered
)

// proof is a tar file with a message and its MDN. The message is written before it is passed on, so
// that a full or missing disk delays it instead of duplicating it. A nil proof archives nothing.
type proof struct {
	file *os.File
	tar  *tar.Writer
}

// beginProof returns nil if root is empty. The caller must close the proof.
func beginProof(root string, message smime.Evidence) (*proof, error) {
	if root == "" {
		return nil, nil
	}
	// root is never created, because it may be on a share that is not mounted.
	dir := filepath.Join(root, time.Now().UTC().Format(time.DateOnly))
	err := os.Mkdir(dir, 0o750)
	if err == nil {
		err = durable.Directory(root)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, archiveError(err)
	}
	file, err := os.OpenFile(filepath.Join(dir, "."+rand.Text()+".tmp"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640) //nolint:gosec // auditors get access through the group
	if err != nil {
		return nil, archiveError(err)
	}
	p := &proof{file: file, tar: tar.NewWriter(file)}
	if err := p.add("message", message); err != nil {
		p.close()
		return nil, archiveError(err)
	}
	return p, nil
}

func (p *proof) add(name string, e smime.Evidence) error {
	if e.Content == nil {
		return nil // there is no MDN
	}
	if err := p.addFile(name+".mime", e.Content); err != nil || e.Signer == nil {
		return err
	}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: e.Signer.Raw})
	return cmp.Or(p.addFile(name+".p7s", e.CMS), p.addFile(name+".crt", smime.Text(certificate)))
}

func (p *proof) addFile(name string, content *io.SectionReader) error {
	header := &tar.Header{Name: name, Size: content.Size(), Mode: 0o640, ModTime: time.Now().Truncate(time.Second)}
	if err := p.tar.WriteHeader(header); err != nil {
		return err
	}
	_, err := io.Copy(p.tar, smime.Open(content))
	return err
}

// commit adds the MDN, and stores the proof durably. A repeat does not replace the first proof.
func (p *proof) commit(name string, receipt smime.Evidence) error {
	if p == nil {
		return nil
	}
	dir := filepath.Dir(p.file.Name())
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	if err := cmp.Or(p.add("mdn", receipt), p.tar.Close(), p.file.Sync(), p.file.Close()); err != nil {
		return archiveError(err)
	}
	if err := os.Rename(p.file.Name(), path); err != nil {
		return archiveError(err)
	}
	return archiveError(durable.Directory(dir))
}

func (p *proof) commitOriginal(id string) error { return p.commit(id+originalSuffix, smime.Evidence{}) }

// commitUnconfirmed stores the proof before our MDN is sent, so that no MDN lacks one after a crash.
func (p *proof) commitUnconfirmed(id string, receipt smime.Evidence) (unconfirmedProof, error) {
	if p == nil {
		return "", nil
	}
	path := filepath.Join(filepath.Dir(p.file.Name()), id)
	if _, err := os.Stat(path + receivedSuffix); err == nil {
		return "", nil
	}
	return unconfirmedProof(path), p.commit(id+unconfirmedSuffix, receipt)
}

// unconfirmedProof is the path of a proof without its suffix, or "".
type unconfirmedProof string

// confirm records that the MDN was sent.
func (p unconfirmedProof) confirm(a *alerts) {
	if p == "" {
		return
	}
	err := os.Rename(string(p)+unconfirmedSuffix, string(p)+receivedSuffix)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a repeat may have confirmed it
		a.raise(alertKey{Kind: failedArchive}, alertLifetime, "an MDN was sent, but is archived as unconfirmed: "+archiveError(err).Error())
	}
}

// close removes the proof unless it is committed.
func (p *proof) close() {
	if p != nil {
		_ = p.file.Close()
		_ = os.Remove(p.file.Name())
	}
}

func archiveError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot write to archive_directory: %w; check that it exists, is writable and has free space", err)
}

func checkArchive(root string) error {
	dir, err := os.OpenRoot(root)
	if err != nil {
		return archiveError(err)
	}
	return dir.Close()
}

// watchArchive raises an alert while the directory is missing, before a message has to wait for it.
func watchArchive(ctx context.Context, root string, env sdk.Env) {
	if root == "" || env.Examining {
		return
	}
	sdk.Watch(ctx, "archive", func() string {
		if err := checkArchive(root); err != nil {
			return err.Error()
		}
		return ""
	})
}

func examineArchive(root string, x *sdk.Examination) error {
	if root == "" {
		return nil
	}
	if err := checkArchive(root); err != nil {
		return err
	}
	x.Step("open archive_directory", root)
	return nil
}
