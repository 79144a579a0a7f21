package files

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// staged is a message's complete file under a temporary name. In a two-step send it is also
// encoded in the receipt, so publishing depends neither on this process nor on the port's
// current directory and name.
type staged struct {
	place
	// id is the delivery ID.
	id string
	// path is the file. It is meaningless if state is stateArrived.
	path string
	// attempt distinguishes the files of this receipt from those of other attempts. It is "" in a
	// plain Send, which has no receipt.
	attempt string
	state   string
	// names is the port's temporary_names.
	names string
	// checksum and sum are the algorithm and the value for the checksum file, if there is one.
	checksum string
	sum      []byte
	// batch is set if a batch's marker counts for the file. noted means that removeNotes has work to do.
	batch *staged
	noted bool
	// markerErr is why the server refused the marker. It is not part of the receipt.
	markerErr error
	// lockLeft means that the file has its final name, but the lock of that name may remain.
	lockLeft bool
}

// Values of staged.state.
const (
	stateMarked   = "marked"   // the file has a marker
	stateUnmarked = "unmarked" // it has none
	stateArrived  = "arrived"  // an earlier attempt has delivered the message; nothing is staged
)

// sharedAttempt is staged.attempt at ports whose attempts all use the same names.
const sharedAttempt = "staged"

func (s *staged) hasReceipt() bool { return s.attempt != "" }

func (s *staged) stagedPath() string {
	return path.Join(s.temporary, TemporaryPrefix+s.id+"."+s.attempt+temporarySuffix)
}

// companion returns the path of an auxiliary file. The dash after the ID keeps it from matching
// [IsAttemptOf], so no probe of any version treats it as proof that the message has not arrived.
func (s *staged) companion(role string) string {
	return path.Join(s.temporary, TemporaryPrefix+s.id+"-"+s.attempt+"."+role+temporarySuffix)
}

func isCompanionOf(name, id string) bool {
	return strings.HasPrefix(name, TemporaryPrefix+id+"-") && strings.HasSuffix(name, temporarySuffix)
}

// marker is an empty file that is created before the staged file and outlives its rename.
func (s *staged) marker() string { return s.companion("marker") }

// replacedMarker is the marker's name once the message is about to replace another or be dropped.
func (s *staged) replacedMarker() string { return s.companion("replaced") }

func (s *staged) markers() []string { return []string{s.marker(), s.replacedMarker()} }

// scratch is the temporary name for any file that Publish writes.
func (s *staged) scratch() string { return s.companion("scratch") }

// linking is the staged file's name in the middle of a rename by link; see [LinkingName].
func (s *staged) linking() string { return LinkingName(serverName(s.names, s.path)) }

func (s *staged) sidecarName(name string) string {
	return Placement{Checksum: s.checksum}.SidecarName(name)
}

// receiptFormat has the ID, attempt, state, temporary_names, checksum algorithm and value, final
// directory and name, and the temporary directory if it differs. Ledgers store receipts, so later
// versions must keep reading it.
const receiptFormat = "v1 %s %s %s %q %q %q %q %q %q"

func (s *staged) receipt() string {
	temporary := s.temporary
	if temporary == s.Directory {
		temporary = ""
	}
	return fmt.Sprintf(receiptFormat, s.id, s.attempt, s.state, s.names, s.checksum, hex.EncodeToString(s.sum), s.Directory, s.Name, temporary)
}

// parseReceipt derives all temporary names from the ID and the attempt, so no receipt can make the
// port rename or remove a file that is not Fairlead's. Errors are [sdk.Permanent].
func (k *sink) parseReceipt(receipt string) (*staged, error) {
	s, err := decodeReceipt(receipt)
	if err == nil {
		err = s.validate()
	}
	if err != nil {
		return nil, sdk.Permanent(fmt.Errorf("receipt %q was not issued by this adapter: %w", receipt, err))
	}
	s.temporary = cmp.Or(s.temporary, s.Directory)
	s.path = s.stagedPath()
	if k.Placement.IfExists == ExistsRename {
		s.addFallback(s.id)
	}
	return s, nil
}

// decodeReceipt reads receiptFormat. It runs several times for each file, and fmt.Sscanf is slow.
func decodeReceipt(receipt string) (s *staged, err error) {
	words := strings.SplitN(receipt, " ", 5)
	if len(words) != 5 || words[0] != "v1" || slices.Contains(words, "") {
		return nil, errors.New("unknown format")
	}
	s = &staged{id: words[1], attempt: words[2], state: words[3]}
	rest := words[4]
	var sum string
	for _, field := range []*string{&s.names, &s.checksum, &sum, &s.Directory, &s.Name, &s.temporary} {
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			return nil, err
		}
		*field, _ = strconv.Unquote(quoted) // QuotedPrefix has checked it
		rest = strings.TrimPrefix(rest[len(quoted):], " ")
	}
	s.sum, err = hex.DecodeString(sum)
	return s, err
}

func (s *staged) validate() error {
	if _, err := IDTime(s.id); err != nil {
		return err
	}
	if _, err := hex.DecodeString(s.attempt); err != nil && s.attempt != sharedAttempt {
		return errors.New("invalid attempt")
	}
	if !slices.Contains([]string{stateMarked, stateUnmarked, stateArrived}, s.state) {
		return errors.New("invalid state")
	}
	if s.checksum != "" && hashes[s.checksum] == nil {
		return errors.New("invalid checksum algorithm")
	}
	return CheckName(s.Name)
}
