package main

import (
	"cmp"
	"encoding/binary"
	"os"
	"strings"
	"unicode/utf16"
	_ "unsafe" // for go:linkname

	"github.com/cloudsoda/go-smb2"
)

// SMB can rename without replacing, but the library's Rename always sets ReplaceIfExists, and it
// exports no way to send another request. This file calls two of its unexported methods instead.
// The structs must have the same layout as the library's; a test compares them with its source.

//go:linkname createFile github.com/cloudsoda/go-smb2.(*Share).createFile
func createFile(s *smb2.Share, name string, req *createRequest, followSymlinks bool) (f *smb2.File, err error)

//go:linkname setInfo github.com/cloudsoda/go-smb2.(*File).setInfo
func setInfo(f *smb2.File, req *setInfoRequest) (err error)

type packetHeader struct {
	CreditCharge          uint16
	ChannelSequence       uint16
	Status                uint32
	Command               uint16
	CreditRequestResponse uint16
	Flags                 uint32
	MessageID             uint64
	AsyncID               uint64
	TreeID                uint32
	SessionID             uint64
}

type createRequest struct {
	packetHeader
	SecurityFlags        uint8
	RequestedOplockLevel uint8
	ImpersonationLevel   uint32
	SmbCreateFlags       uint64
	DesiredAccess        uint32
	FileAttributes       uint32
	ShareAccess          uint32
	CreateDisposition    uint32
	CreateOptions        uint32
	Name                 string
	Mapping              mapChars
	Contexts             []encoder
}

type mapChars int

type setInfoRequest struct {
	packetHeader
	InfoType              uint8
	FileInfoClass         uint8
	AdditionalInformation uint32
	FileID                *fileID
	Input                 encoder
}

type fileID struct {
	Persistent [8]byte
	Volatile   [8]byte
}

type encoder interface {
	Size() int
	Encode(b []byte)
}

// Values from [MS-SMB2], section 2.2.13, and [MS-FSCC], sections 2.4 and 2.6.
const (
	impersonation         = 0x2
	accessDelete          = 0x10000
	attributeNormal       = 0x80
	shareDelete           = 0x4
	dispositionOpen       = 0x1
	dispositionCreate     = 0x2
	deleteOnClose         = 0x1000
	openReparsePoint      = 0x200000
	fileRenameInformation = 10
)

// renameNoReplace renames a file within a share, and returns fs.ErrExist if the new name exists.
func renameNoReplace(s *smb2.Share, from, to string) error {
	f, err := createFile(s, strings.ReplaceAll(from, "/", `\`), &createRequest{
		ImpersonationLevel: impersonation,
		DesiredAccess:      accessDelete,
		FileAttributes:     attributeNormal,
		ShareAccess:        shareDelete,
		CreateDisposition:  dispositionOpen,
		CreateOptions:      openReparsePoint,
	}, false)
	if err == nil {
		err = setInfo(f, &setInfoRequest{FileInfoClass: fileRenameInformation, Input: renameInformation(to)})
		err = cmp.Or(err, f.Close())
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// renameInformation returns a FILE_RENAME_INFORMATION_TYPE_2 ([MS-FSCC]) with ReplaceIfExists unset.
func renameInformation(to string) encoded {
	name := utf16.Encode([]rune(strings.ReplaceAll(to, "/", `\`)))
	b := make([]byte, 16) // ReplaceIfExists, Reserved and RootDirectory
	b = binary.LittleEndian.AppendUint32(b, uint32(2*len(name)))
	for _, unit := range name {
		b = binary.LittleEndian.AppendUint16(b, unit)
	}
	// Windows requires at least 24 bytes, even for a name of one character.
	return append(b, make([]byte, max(0, 24-len(b)))...)
}

// encoded is an encoder for bytes that are already in wire format.
type encoded []byte

func (e encoded) Size() int       { return len(e) }
func (e encoded) Encode(b []byte) { copy(b, e) }
