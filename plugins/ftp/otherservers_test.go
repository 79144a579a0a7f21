package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	realservers "github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/sdk"
)

// sendSamples sends files, some with names that look like patterns, and returns them.
func sendSamples(t *testing.T, props map[string]any, direct bool) map[string][]byte {
	t.Helper()
	samples := map[string][]byte{"empty": {}, "b[1].pdf": noise(1, 10), "größe?.edi": noise(2, 20), "big": noise(3, 3<<20)}
	for name, content := range samples {
		k := newSink(t, with(props, "name", name, "direct_upload", direct, "create_directories", true))
		for _, version := range [][]byte{[]byte("an earlier version"), content} {
			if err := k.Send(testContext(t), newMessage(t, version)); err != nil {
				t.Fatalf("send %s: %v", name, err)
			}
		}
	}
	return samples
}

func TestApacheFtpServer(t *testing.T) {
	t.Parallel()
	s := startReal(t, "mina-ftp")
	for _, dir := range []string{"plain", "in[1]", "in[2]/below"} {
		for _, c := range []struct{ direct, claim bool }{{false, false}, {true, true}} {
			t.Run(fmt.Sprintf("%s %+v", dir, c), func(t *testing.T) {
				props := with(s.props, "directory", dir)
				samples := sendSamples(t, props, c.direct)
				receiveAll(t, newSource(t, with(props, "claim", c.claim)), samples)
				if left, err := os.ReadDir(filepath.Join(s.Dir, dir)); err != nil || len(left) != 0 {
					t.Errorf("remaining files: %v, %v", left, err)
				}
			})
		}
	}
}

func TestMinIO(t *testing.T) {
	t.Parallel()
	s := realservers.Start(t, "minio", "GATEWAYS=1", "START_TIMEOUT=300")
	props := map[string]any{"address": s.Address(2), "user": s.Info["user"], "password": s.Info["password"], "directory": "/" + realservers.Bucket + "/a/b"}
	stored := func() string { return s.Rclone(t, "lsf", realservers.Remote("a/b")) }
	samples := sendSamples(t, props, true)
	if got := stored(); strings.Count(got, "\n") != len(samples) {
		t.Errorf("the bucket has %q", got)
	}
	receiveAll(t, newSource(t, props), samples)

	empty := newMessage(t, nil)
	if err := newSink(t, with(props, "if_exists", "append")).Send(testContext(t), empty); err != nil || stored() != empty.ID+"\n" {
		t.Errorf("append an empty message: %v; the bucket has %q", err, stored())
	}
	for _, ifExists := range []string{"replace", "fail", "rename"} {
		err := newSink(t, with(props, "if_exists", ifExists)).Send(testContext(t), newMessage(t, []byte("order")))
		mustContain(t, err, "cannot rename", "direct_upload: true")
		if !sdk.IsDisconnected(err) {
			t.Errorf("%s: got %v, want the port to wait", ifExists, err)
		}
	}
}

func TestInteropDirectUpload(t *testing.T) {
	t.Parallel()
	s := startReal(t, "vsftpd", "FTPS=explicit", "TLS_REUSE=1")
	samples := sendSamples(t, s.props, true)
	receiveAll(t, newSource(t, s.props), samples)
}

func TestMLSTAboutAnotherPathIsIgnored(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"type=dir; in", "type=file;size=9;modify=20200202000000; b1"} {
		s := startScripted(t, "MLST SIZE MDTM", map[string]handler{
			"MLSD": sends("type=file;size=5;modify=20200101000000; b[1]\r\n"),
			"MLST": says("250-\r\n " + other + "\r\n250 end"),
			"SIZE": says("213 5"), "MDTM": says("213 20200101000000"), "RETR": sends("order"),
		})
		receiveAll(t, newSource(t, s.props()), map[string][]byte{"b[1]": []byte("order")})
		if n := s.count("DELE"); n != 1 {
			t.Errorf("%s: %d files deleted, want 1", other, n)
		}
	}
}
