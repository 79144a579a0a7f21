package parts

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
)

var uuBegin = regexp.MustCompile(`^begin [0-7]{3,4} +(\S.*)$`)

// findUuencoded locates the uuencoded files in a text. A "begin" line counts only if encoded data
// follows, since it could be an ordinary sentence.
func findUuencoded(text io.Reader) (files []Part, err error) {
	r := bufio.NewReader(text)
	var name string // of the current file, or empty between files
	var pos, from int64
	hasData := false
	for !errors.Is(err, io.EOF) {
		var line []byte
		line, err = r.ReadSlice('\n')
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, bufio.ErrBufferFull) {
			return nil, err
		}
		start := pos
		pos += int64(len(line))
		line = bytes.TrimRight(line, "\r\n")
		switch {
		case name != "" && len(line) == 0:
		case name != "" && string(line) == "end":
			if len(files) == partsMax {
				return nil, fmt.Errorf("more than %d uuencoded files", partsMax)
			}
			p := file(name, "", from, pos)
			p.encoding = "uu"
			files, name, hasData = append(files, p), "", false
		case name != "" && isUuencoded(line):
			hasData = true
		case hasData:
			return nil, fmt.Errorf("uuencoded file %.100q is corrupt", name)
		default:
			name = ""
			if match := uuBegin.FindSubmatch(line); match != nil {
				name, from = Text(string(match[1])), start
			}
		}
	}
	if hasData {
		return nil, fmt.Errorf("uuencoded file %.100q is truncated", name)
	}
	return files, nil
}

func isUuencoded(line []byte) bool {
	return !bytes.ContainsFunc(line, func(r rune) bool { return r < ' ' || r > '`' })
}
