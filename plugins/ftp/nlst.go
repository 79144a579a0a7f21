package main

import (
	"errors"
	"path"
	"slices"
	"strings"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/plugins/ftp/internal/control"
)

// Values of the listing property.
const (
	listingAuto = "auto"
	listingMLSD = "mlsd"
	listingLIST = "list"
	listingNLST = "nlst"
)

// errOtherListing ends a session whose listing command does not work with this server. New
// sessions use a different command.
var errOtherListing = errors.New("the listing command does not work with this server; switching to another")

// byNames reports whether directories are listed with NLST, SIZE and MDTM, either by
// configuration or because LIST cannot be parsed.
func (e *endpoint) byNames() bool {
	return e.props.Listing == listingNLST || e.nlst.Load()
}

func (e *endpoint) withoutMLSD() bool {
	return e.props.Listing == listingLIST || e.byNames() || e.props.Listing != listingMLSD && e.noMLSD.Load()
}

// useNames switches new sessions to NLST.
func (s *session) useNames(line string) error {
	if !s.end.nlst.Swap(true) {
		s.end.log.Warn("cannot parse the server's LIST format; using NLST, SIZE and MDTM instead; set listing: nlst to skip this check", "line", printable(line))
	}
	return replyErrorf("%w", errOtherListing)
}

// features intercepts the library's FEAT and adds the feature that the listing mode needs. An
// old server may support commands that it does not advertise, or may not support FEAT at all.
func (s *session) features() (reply string, err error) {
	ours := ""
	switch {
	case s.end.props.Listing == listingMLSD:
		ours = " MLST"
	case s.end.byNames():
		ours = " MDTM"
	default:
		return "", nil
	}
	_, text, err := s.command("FEAT")
	if err != nil && !isRefusal(err) {
		return "", err
	}
	lines := strings.Split(text, "\n")
	if err != nil || len(lines) < 2 {
		lines = []string{"Features", "End"}
	}
	lines = slices.Insert(lines, len(lines)-1, ours)
	return control.FormatReply(ftpclient.StatusSystem, strings.Join(lines, "\n")), nil
}

// bareNames returns the names in the current directory.
func (s *session) bareNames() ([]string, error) {
	lines, err := s.nameList()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, line := range lines {
		name := path.Base(line)
		if strings.TrimSpace(line) != "" && name != "." && name != ".." && name != "/" {
			names = append(names, name)
		}
	}
	return names, nil
}

// listNames implements listBoth with NLST in the current directory.
func (s *session) listNames(dir string) (entries []entry, below []string, err error) {
	names, err := s.bareNames()
	if isFileRefusal(err) {
		return nil, nil, nil // several servers report an empty directory this way
	}
	if err != nil {
		return nil, nil, err
	}
	return s.statNames(dir, names)
}

// statNames determines the type and size of names in the current directory. A name without a
// size is a directory if it can be entered. Otherwise it is returned as a file of unknown size,
// so that it is not considered missing.
func (s *session) statNames(dir string, names []string) (entries []entry, below []string, err error) {
	sizes, err := s.sizes(dir, names)
	if err != nil {
		return nil, nil, err
	}
	for i, name := range names {
		if sizes[i] < 0 && !unsendable(name) {
			err := s.ftp.ChangeDir(join(dir, name))
			if err == nil {
				below = append(below, name)
				continue
			}
			if !isRefusal(err) {
				return nil, nil, err
			}
		}
		entries = append(entries, entry{name: name, size: sizes[i]})
	}
	return entries, below, nil
}

// sizes requests the sizes of many files with pipelined commands. An unknown size is -1.
func (s *session) sizes(dir string, names []string) ([]int64, error) {
	sizes := make([]int64, len(names))
	err := s.pipelined(len(names), func(i int) exchange {
		target := join(dir, names[i])
		return exchange{
			lines: []string{"SIZE " + target},
			run: func() error {
				if unsendable(target) {
					sizes[i] = -1
					return nil
				}
				f, err := s.statSIZE(target)
				sizes[i] = f.size
				if !f.exists {
					sizes[i] = -1
				}
				if isUnknownCommand(err) {
					return replyErrorf("the server does not support SIZE (%v), which is needed to distinguish versions of a file; set listing to list or mlsd", err)
				}
				return err
			},
		}
	})
	return sizes, err
}
