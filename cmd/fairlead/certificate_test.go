package main

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestCreatedIdentityIsPrivateAndNeverReplaced(t *testing.T) {
	name := filepath.Join(t.TempDir(), "OURS")
	files, err := createIdentity(name, time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := createIdentity(name, files.Expires); err == nil {
		t.Error("the key was replaced")
	}
	if pair, err := tls.LoadX509KeyPair(files.Certificate, files.Identity); err != nil || pair.Leaf.Subject.CommonName != "OURS" {
		t.Errorf("the files are no pair for OURS: %v", err)
	}
	if public, _ := os.ReadFile(files.Certificate); strings.Contains(string(public), "PRIVATE") {
		t.Error("the partner's file has the key")
	}
}
