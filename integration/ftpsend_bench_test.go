package integration

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

// These benchmarks send local files to vsftpd. "loop" is plainSender. "staging-loop" also sends the
// FTP commands of a staged send, but keeps no ledger. The difference between the two is the cost of
// the staging protocol.

func BenchmarkFTPSend2000Small(b *testing.B) { benchFTPSend(b, 4, 2000, 10<<10) }

func BenchmarkFTPSendOneGiB(b *testing.B) { benchFTPSend(b, 1, 1, 1<<30) }

func benchFTPSend(b *testing.B, connections, files, size int) {
	s := startServer(b, "vsftpd", usualLog)
	src, byLoop, byStaging := local(b), local(b), local(b)
	ours := carrier{from: src, to: s.folder(b, "ours")}
	ours.run = poll(deployTransfer(b, transfer{
		receive: fmt.Sprintf("adapter: file, endpoint: {directory: %q, stable_for: 0s}", src),
		send: fmt.Sprintf(`adapter: ftp, endpoint: {address: %q, user: tester, password: secret, directory: /ours, name: "{{file.name}}", connections: %d}`,
			s.addr(), connections),
	}, manualPolling), "in")
	dialStaging := func() (uploader, error) {
		u, err := dialFTP(s, "/staging")()
		if err != nil {
			return nil, err
		}
		return stagingUploader{u.(ftpUploader)}, nil
	}
	race(b, files, size, map[string]carrier{
		"fairlead":     ours,
		"loop":         {byLoop, s.folder(b, "loop"), plainSender{byLoop, connections, dialFTP(s, "/loop")}.run},
		"staging-loop": {byStaging, s.folder(b, "staging"), plainSender{byStaging, connections, dialStaging}.run},
	})
}

// stagingUploader adds a marker file and a size check to each upload.
type stagingUploader struct{ ftpUploader }

func (u stagingUploader) upload(name string, content io.Reader) error {
	temporary, marker := name+".part", name+".marker.part"
	if err := u.Stor(marker, strings.NewReader("")); err != nil {
		return err
	}
	if err := u.Stor(temporary, content); err != nil {
		return err
	}
	if _, err := u.FileSize(temporary); err != nil {
		return err
	}
	if err := u.Rename(temporary, name); err != nil {
		return err
	}
	return u.Delete(marker)
}
