package testserver

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// ServeFolders starts a real server for an adapter; the file adapter needs none. The returned
// function creates a folder there. It returns the properties of an endpoint for that folder,
// without braces, and the folder's path on this machine.
func ServeFolders(t testing.TB, adapter string) func(name string) (properties, dir string) {
	t.Helper()
	var s *Server
	var login string
	switch adapter {
	case "ftp":
		s = Start(t, "vsftpd", TransferLogOnly)
		login = fmt.Sprintf("address: %q, user: tester, password: secret, connections: 4", s.Address(0))
	case "sftp":
		s, login = StartSFTP(t)
	case "smb":
		s, login = StartSMB(t)
	}
	return func(name string) (string, string) {
		if s == nil {
			dir := t.TempDir()
			return fmt.Sprintf("directory: %q", dir), dir
		}
		return login + ", directory: " + name, s.Folder(t, name)
	}
}

// StartSFTP starts OpenSSH and returns the endpoint properties for it.
func StartSFTP(t testing.TB) (s *Server, endpoint string) {
	t.Helper()
	s = Start(t, "sshd")
	key, err := os.ReadFile(s.Info["host_key"])
	if err != nil {
		t.Fatal(err)
	}
	return s, fmt.Sprintf("address: %q, user: %s, private_key: %q, host_keys: [%q]", s.Address(0), s.Info["user"], "${file:"+s.Info["key"]+"}", strings.TrimSpace(string(key)))
}

// StartSMB starts Samba and returns the endpoint properties for it.
func StartSMB(t testing.TB) (s *Server, endpoint string) {
	t.Helper()
	s = Start(t, "samba")
	return s, fmt.Sprintf("address: %q, share: %s, user: %s, password: %s", s.Address(0), s.Info["share"], s.Info["user"], s.Info["password"])
}
