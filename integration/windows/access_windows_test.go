package windows

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

var underWine = windows.NewLazySystemDLL("ntdll.dll").NewProc("wine_get_version").Find() == nil

// publicDir returns a directory whose new files everyone may read.
func publicDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	account := "WD" // Everyone
	if underWine {
		// Wine makes new files public anyway, and merges the parent's entries even into a protected list.
		user, err := windows.GetCurrentProcessToken().GetTokenUser()
		must(t, err)
		account = user.User.Sid.String()
	}
	sd, err := windows.SecurityDescriptorFromString("D:(A;OICI;FA;;;" + account + ")")
	must(t, err)
	handle, err := windows.CreateFile(windows.StringToUTF16Ptr(dir), windows.WRITE_DAC, 0, nil, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS, 0)
	must(t, err)
	must(t, errors.Join(windows.SetKernelObjectSecurity(handle, windows.DACL_SECURITY_INFORMATION, sd), windows.CloseHandle(handle)))
	control := filepath.Join(dir, "control")
	if must(t, os.WriteFile(control, nil, 0o600)); !isPublic(t, control) {
		t.Fatal("new files are not public")
	}
	return dir
}

// isPublic reports whether Everyone, Users or Authenticated Users have an entry.
func isPublic(t *testing.T, path string) bool {
	t.Helper()
	sd, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	must(t, err)
	text := sd.String()
	return strings.Contains(text, ";WD)") || strings.Contains(text, ";BU)") || strings.Contains(text, ";AU)")
}

func TestOtherUsersCannotReadNodeFiles(t *testing.T) {
	dir := publicDir(t)
	key, data := filepath.Join(dir, "key"), filepath.Join(dir, "data")
	must(t, durable.Replace(key, []byte("secret")))
	lock, err := datadir.Open(t.Context(), data)
	must(t, err)
	defer lock.Close()
	private := []string{key, data}
	if !underWine { // which maps permissions to modes and has no inheritance
		private = append(private, filepath.Join(data, "lock"))
	}
	for _, path := range private {
		if isPublic(t, path) {
			t.Errorf("other users can access %s", path)
		}
	}
}

func TestStaleSocketIsReplaced(t *testing.T) {
	if underWine {
		t.Skip("Wine has no Unix sockets")
	}
	path := filepath.Join(publicDir(t), "s")
	stale, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	must(t, err)
	stale.SetUnlinkOnClose(false)
	must(t, stale.Close())
	_, err = os.Lstat(path)
	must(t, err)
	server := api.NewServer(nil, api.Options{})
	must(t, server.Start(path, ""))
	defer server.Stop(t.Context())
	if isPublic(t, path) {
		t.Error("other users can connect to the socket")
	}
}
