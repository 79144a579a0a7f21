package journal

import (
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

// repairFrom lets a node that has applied an index copy from a peer once.
func repairFrom(t *testing.T, s, peer *Store, applied Position) {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	journalpb.RegisterJournalServer(server, Server{Store: peer})
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	c := Cluster{Applied: func() Position { return applied }, Dial: func(string) (grpc.ClientConnInterface, error) { return conn, nil }}
	if err := s.copyFrom(t.Context(), c, "peer"); err != nil {
		t.Fatal(err)
	}
}

func TestRepairCopiesWhatIsMissingUpToTheAppliedEntry(t *testing.T) {
	peer, s := open(t, t.TempDir()), open(t, t.TempDir())
	add(t, peer, 1, 50)
	peer.Add(entry(51, receipt("m51", timeOf(51))))
	peer.Add(entry(52, receipt("m52", timeOf(52))))
	add(t, s, 11, 20)
	add(t, s, 31, 40)
	repairFrom(t, s, peer, Position{cluster, 51})
	wantMessages(t, s, names(1, 51))
	wantGaps(t, s)
	size := s.Stats().Bytes
	repairFrom(t, s, peer, Position{cluster, 51})
	if now := s.Stats().Bytes; now != size {
		t.Errorf("a second pass has copied %d bytes", now-size)
	}
}

func TestRepairCopiesAPredecessorButNoOtherCluster(t *testing.T) {
	peer := open(t, t.TempDir())
	add(t, peer, 1, 5)
	for id, want := range map[string][]string{cluster + ".1-00": names(1, 5), "other": nil} {
		s := open(t, t.TempDir())
		repairFrom(t, s, peer, Position{id, 5})
		wantMessages(t, s, want)
	}
}

func TestRepairDoesNotBringBackWhatHasExpired(t *testing.T) {
	for name, limits := range map[string]Retention{"age": {MaxAge: time.Since(timeOf(9000))}, "size": {MaxBytes: 200_000}} {
		t.Run(name, func(t *testing.T) {
			peer, s := open(t, t.TempDir()), open(t, t.TempDir())
			s.SetRetention(limits)
			for first := uint64(1); first < 12_000; first += 200 {
				add(t, peer, first, first+199)
				if first != 11_001 {
					add(t, s, first, first+199)
				}
			}
			start := s.Stats().Spans[0].After
			repairFrom(t, s, peer, Position{cluster, 12_000})
			wantMessages(t, s, names(start+1, 12_000))
		})
	}
}
