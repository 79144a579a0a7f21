package gendir

import (
	"encoding/json"
	"io/fs"
	"os"
)

// UserFiles returns dir without its generated files. A generator must not take those for input,
// because Write removes the ones that it does not generate again.
func UserFiles(dir, manifest string) fs.FS {
	u := userFiles{all: os.DirFS(dir)}
	if root, err := os.OpenRoot(dir); err == nil {
		defer root.Close()
		data, _ := read(root, manifest)
		_ = json.Unmarshal(data, &u.generated) // Write reports a damaged manifest
	}
	return u
}

type userFiles struct {
	all       fs.FS
	generated map[string]string
}

func (u userFiles) Stat(name string) (fs.FileInfo, error) {
	if u.generated[name] != "" {
		return nil, fs.ErrNotExist
	}
	return fs.Stat(u.all, name)
}

func (u userFiles) Open(name string) (fs.File, error) {
	if _, err := u.Stat(name); err != nil {
		return nil, err
	}
	return u.all.Open(name)
}
