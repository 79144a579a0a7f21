package handler

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestScanFindsAdaptersAndReportsBrokenOnes(t *testing.T) {
	first, second := install(t, "good", "crash"), install(t, "good", "misnamed")
	files := map[string]os.FileMode{Prefix + "text": 0o644, "README": 0o644, Prefix + "script": 0o755}
	for name, mode := range files {
		if err := os.WriteFile(filepath.Join(first, name), []byte("#!/bin/sh\necho hi\n"), mode); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(first, Prefix+"folder"), 0o755); err != nil {
		t.Fatal(err)
	}
	log := &logBuffer{}
	found := Scan(t.Context(), []string{first, "/nowhere", second}, log.logger())
	var names []string
	for _, b := range found {
		names = append(names, b.Name)
	}
	if got, want := strings.Join(names, " "), "crash good misnamed script text"; got != want {
		t.Fatalf("found %s, want %s", got, want)
	}
	wantText(t, found[0].Err.Error(), "exit status 3", "cannot find the frobnicator")
	wantText(t, found[2].Err.Error(), `reports its name as "other"`)
	wantText(t, found[3].Err.Error(), `it printed "hi"`)
	wantText(t, found[4].Err.Error(), "is not executable (mode 0644)")
	wantText(t, log.String(), `"dir":"/nowhere"`, "duplicate adapter found")

	good := found[1]
	if good.Err != nil || good.Version != "1.2.3" || good.Path != filepath.Join(first, Prefix+"good") ||
		len(good.SHA256) != 64 || good.Summary == "" {
		t.Errorf("good is %+v", good)
	}
	if r := good.Receive; r == nil || !r.Exclusive || string(r.Schema) != `{"type":"object"}` {
		t.Errorf("receive is %+v", r)
	}
	if s := good.Send; s == nil || !s.Probes {
		t.Errorf("send is %+v", s)
	}
}

func TestScanRetriesAnAdapterThatIsSlowToStart(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: waits for StartTimeout")
	}
	dir := t.TempDir()
	script := "#!/bin/sh\nmkdir " + dir + "/started 2>/dev/null && exec sleep 600\nexec " + binary(t, "good").Path + "\n"
	if err := os.WriteFile(filepath.Join(dir, Prefix+"good"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	if found := Scan(t.Context(), []string{dir}, nil); found[0].Err != nil || found[0].Version != "1.2.3" {
		t.Errorf("got %+v, want a usable adapter", found[0])
	}
}

func TestScanRetriesAnAdapterThatIsKilled(t *testing.T) {
	dir := t.TempDir()
	script := "#!/bin/sh\nmkdir " + dir + "/started 2>/dev/null && kill -9 $$\nexec " + binary(t, "good").Path + "\n"
	if err := os.WriteFile(filepath.Join(dir, Prefix+"good"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	if found := Scan(t.Context(), []string{dir}, nil); found[0].Err != nil {
		t.Errorf("got %v, want a usable adapter", found[0].Err)
	}
}

func TestScannedBinaryStarts(t *testing.T) {
	s, _, _ := spec(t, "good")
	found := Scan(t.Context(), []string{filepath.Dir(s.Binary.Path)}, nil)
	b, err := Lookup(found, nil, "good")
	if err != nil {
		t.Fatal(err)
	}
	s.Binary = b
	start(t, s)
}

func TestScanReprobesOnlyChangedFiles(t *testing.T) {
	b := binary(t, "good")
	dir := filepath.Dir(b.Path)
	if got := Scan(t.Context(), []string{dir}, nil); got[0].Err != nil {
		t.Fatal(got[0].Err)
	}
	// A canceled scan cannot run a file, but has this one cached.
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if got := Scan(over, []string{dir}, nil); got[0].Err != nil || got[0].Version != "1.2.3" {
		t.Errorf("the file was not remembered: %+v", got[0])
	}
	if err := os.Remove(b.Path); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(b.Path, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if got := Scan(over, []string{dir}, nil); !errors.Is(got[0].Err, context.Canceled) {
		t.Errorf("a changed file was not run: %+v", got[0])
	}
}

func TestLookupErrorListsDirectories(t *testing.T) {
	_, err := Lookup(nil, []string{"/usr/lib/fairlead/adapters", "/opt/adapters"}, "ftp")
	want := "adapter ftp: fairlead-adapter-ftp not found in /usr/lib/fairlead/adapters, /opt/adapters; " +
		"install it there or add its directory to node.adapter_dirs"
	if !errors.Is(err, ErrNotFound) || err.Error() != want {
		t.Errorf("got  %v\nwant %s", err, want)
	}
	broken := Binary{Name: "ftp", Err: errors.New("broken")}
	if _, err := Lookup([]Binary{broken}, nil, "ftp"); !errors.Is(err, broken.Err) {
		t.Errorf("got %v, want its own error", err)
	}
}

func TestCheckReportsTheAdaptersProblems(t *testing.T) {
	good, crashing := NewChecks(binary(t, "good")), NewChecks(binary(t, "crash"))
	defer good.Close()
	defer crashing.Close()
	problems, err := good.Check(t.Context(), true, []byte(`{"colour":1}`))
	if err != nil {
		t.Fatal(err)
	}
	if len(problems) != 1 || problems[0] != (Problem{"colour", "receive=true: unknown"}) {
		t.Errorf("got %v", problems)
	}
	if problems, err := good.Check(t.Context(), false, []byte(`{}`)); err != nil || len(problems) != 0 {
		t.Errorf("got %v, %v; want neither", problems, err)
	}
	if _, err := crashing.Check(t.Context(), true, nil); err == nil {
		t.Error("a crashing adapter checked")
	}
}
