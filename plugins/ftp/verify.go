package main

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// hashCommand is a command that asks the server for a file's checksum.
type hashCommand struct {
	sum string // the algorithm's name in sdk/files
	// feature is the command's name in FEAT, or the algorithm's name in the HASH line.
	feature string
	draft   bool // uses the HASH command from draft-bryan-ftpext-hash
}

// hashCommands lists the supported commands in order of preference.
var hashCommands = []hashCommand{
	{files.SumSHA256, "SHA-256", true}, {files.SumSHA256, "XSHA256", false},
	{files.SumSHA512, "SHA-512", true}, {files.SumSHA512, "XSHA512", false},
	{files.SumSHA1, "SHA-1", true}, {files.SumSHA1, "XSHA1", false}, {files.SumSHA1, "XSHA", false},
	{files.SumMD5, "MD5", true}, {files.SumMD5, "XMD5", false},
	{files.SumCRC32, "CRC32", true}, {files.SumCRC32, "XCRC", false},
}

func (f features) offers(h hashCommand) bool {
	if !h.draft {
		return f.has(h.feature)
	}
	for _, a := range strings.Split(f["HASH"], ";") {
		if strings.TrimSuffix(strings.TrimSpace(a), "*") == h.feature {
			return true
		}
	}
	return false
}

// Hashes implements [files.Hasher].
func (l *link) Hashes(ctx context.Context) ([]string, error) {
	offered, err := l.offered(ctx)
	if err != nil {
		return nil, classify(err)
	}
	var sums []string
	for _, h := range offered {
		sums = append(sums, h.sum)
	}
	return sums, nil
}

// offered returns the hash commands that the server advertises.
func (l *link) offered(ctx context.Context) (all []hashCommand, err error) {
	err = l.c.run(ctx, func() error {
		has, err := l.server.features.of(l.c)
		for _, h := range hashCommands {
			if has.offers(h) {
				all = append(all, h)
			}
		}
		return err
	})
	return all, err
}

// Hash implements [files.Hasher].
func (l *link) Hash(ctx context.Context, name, algorithm string) (sum []byte, err error) {
	offered, err := l.offered(ctx)
	at := slices.IndexFunc(offered, func(h hashCommand) bool { return h.sum == algorithm })
	if err == nil && at < 0 {
		err = replyErrorf("the server does not support %s checksums", algorithm)
	}
	if err == nil {
		err = l.c.run(ctx, func() (err error) {
			sum, err = l.c.serverSum(offered[at], l.c.absolute(name))
			return err
		})
	}
	return sum, classify(err)
}

// serverSum asks the server for a file's checksum.
func (s *session) serverSum(h hashCommand, path string) (sum []byte, err error) {
	if h.draft {
		if _, _, err := s.command("OPTS HASH %s", h.feature); err != nil {
			return nil, err
		}
		_, text, err := s.command("HASH %s", path)
		if err != nil {
			return nil, err
		}
		return readDraftSum(text, h.feature)
	}
	if strings.Contains(path, " ") {
		path = `"` + path + `"` // quote it, because a byte range may follow the name
	}
	_, text, err := s.command("%s %s", h.feature, path)
	if err != nil {
		return nil, err
	}
	return readSum(text, sumSize(h.sum))
}

// readDraftSum reads a reply such as "SHA-256 0-49 HEX name".
func readDraftSum(text, algorithm string) ([]byte, error) {
	words := strings.Fields(text)
	for i := range words {
		if strings.EqualFold(words[i], algorithm) && i+2 < len(words) {
			if sum, err := hex.DecodeString(words[i+2]); err == nil {
				return sum, nil
			}
		}
	}
	return nil, replyErrorf("no checksum in the reply %q", text)
}

// readSum finds a checksum of the given size in a free-form reply. It must be a whole word, so
// temporary file names never match.
func readSum(text string, size int) ([]byte, error) {
	for _, word := range strings.Fields(text) {
		if sum, err := hex.DecodeString(strings.Trim(word, ".,;=\"'")); err == nil && len(sum) == size {
			return sum, nil
		}
	}
	return nil, replyErrorf("no checksum in the reply %q", text)
}

func sumSize(sum string) int { return len(files.NewSums(sum).Sum(sum)) }
