package doctor

import (
	"archive/zip"
	"bytes"
	"fmt"
	"time"
)

// Part is one file of a bundle.
type Part struct {
	Name string
	Data []byte
	// Err explains why there is no data. The bundle includes it instead.
	Err error
}

// Bundle packs the parts into a zip file for support.
func Bundle(parts []Part, at time.Time) ([]byte, error) {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, p := range parts {
		if p.Err != nil {
			p.Name, p.Data = p.Name+".missing.txt", []byte(p.Err.Error()+"\n")
		}
		w, err := z.CreateHeader(&zip.FileHeader{Name: "fairlead/" + p.Name, Method: zip.Deflate, Modified: at})
		if err == nil {
			_, err = w.Write(p.Data)
		}
		if err != nil {
			return nil, fmt.Errorf("write %s: %w", p.Name, err)
		}
	}
	if err := z.Close(); err != nil {
		return nil, fmt.Errorf("write the bundle: %w", err)
	}
	return out.Bytes(), nil
}
