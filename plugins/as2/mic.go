package main

import (
	"crypto"
	"encoding/base64"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
)

const defaultAlgorithm = "sha-256"

var hashNames = map[crypto.Hash]string{
	crypto.SHA1: "sha1", crypto.SHA224: "sha-224", crypto.SHA256: "sha-256", crypto.SHA384: "sha-384", crypto.SHA512: "sha-512",
}

var hashSpelling = strings.NewReplacer("rsa-", "", "sha2_", "sha", "-", "")

// hashNamed returns the hash for any common spelling of its name, or 0.
func hashNamed(name string) crypto.Hash {
	name = hashSpelling.Replace(strings.ToLower(name))
	for hash, known := range hashNames {
		if name == hashSpelling.Replace(known) {
			return hash
		}
	}
	return 0
}

func firstSupported(list string) string {
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.Trim(name, " \t\""); hashNamed(name) != 0 {
			return name
		}
	}
	return ""
}

// mic is the digest by which an MDN confirms a message's content.
type mic struct {
	digest    string // in Base64
	algorithm string
}

// computeMIC needs a supported algorithm.
func computeMIC(content *io.SectionReader, algorithm string) (mic, error) {
	digest, err := cms.Digest(hashNamed(algorithm), smime.Open(content))
	return mic{base64.StdEncoding.EncodeToString(digest), algorithm}, err
}

func parseMIC(field string) mic {
	digest, algorithm, _ := strings.Cut(strings.Join(strings.Fields(field), ""), ",")
	return mic{digest, algorithm}
}

func (m mic) String() string { return m.digest + ", " + m.algorithm }

func (m mic) covers(content *io.SectionReader) bool {
	if hashNamed(m.algorithm) == 0 {
		return false
	}
	actual, err := computeMIC(content, m.algorithm)
	return err == nil && actual == m
}
