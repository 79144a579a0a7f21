package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

const maxCertificateDays = 3660

func newCertificateCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "certificate",
		Short:   "Create certificates for AS2 and S/MIME",
		Example: "  fairlead certificate create shop",
	}
	groupOnly(cmd)
	cmd.AddCommand(certificateCreate(c))
	return cmd
}

func certificateCreate(c *cli) *cobra.Command {
	var days int
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create an identity, and its certificate for your partners",
		Long: `Generate an RSA key and a self-signed certificate. NAME.pem has both, and must stay secret.
NAME.crt has only the certificate. Existing files are never replaced.`,
		Example: "  fairlead certificate create shop\n  fairlead secret set as2 shop.pem",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if days < 1 || days > maxCertificateDays {
				return &usageError{fmt.Errorf("invalid --days %d: must be from 1 to %d", days, maxCertificateDays)}
			}
			created, err := createIdentity(args[0], time.Now().AddDate(0, 0, days))
			if err != nil {
				return err
			}
			return c.print(created, func(p *page) { renderIdentity(p, created) })
		},
	}
	cmd.Flags().IntVar(&days, "days", 1095, "number of days for which the certificate is valid")
	return cmd
}

// identityFiles is the result of certificate create.
type identityFiles struct {
	Identity    string    `json:"identity"`
	Certificate string    `json:"certificate"`
	Expires     time.Time `json:"expires"`
}

func createIdentity(name string, expires time.Time) (identityFiles, error) {
	files := identityFiles{name + ".pem", name + ".crt", expires.UTC().Truncate(time.Second)}
	identity, certificate, err := certificates.NewIdentity(filepath.Base(name), files.Expires)
	if err != nil {
		return files, err
	}
	if err := writeNewPEM(files.Identity, identity, 0o600); err != nil {
		return files, err
	}
	if err := writeNewPEM(files.Certificate, certificate, 0o644); err != nil {
		_ = os.Remove(files.Identity) // it would block the next attempt
		return files, err
	}
	return files, nil
}

func writeNewPEM(path string, text []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return &usageError{fmt.Errorf("%s already exists; choose another name", path)}
	} else if err != nil {
		return err
	}
	_, err = f.Write(text)
	return cmp.Or(err, syncNewFile(f), f.Close())
}

// syncNewFile makes a file that the user has named survive a power failure.
func syncNewFile(f *os.File) error {
	if err := f.Sync(); err != nil {
		return err
	}
	_ = durable.Directory(filepath.Dir(f.Name())) // some shared folders cannot sync a directory
	return nil
}

func renderIdentity(p *page, files identityFiles) {
	p.linef(plain, "Created a certificate that is valid until %s.", files.Expires.Format(time.DateOnly))
	p.linef(plain, "Send your partners:     %s", files.Certificate)
	p.linef(plain, "Store the private key:  fairlead secret set as2 %s", files.Identity)
}
