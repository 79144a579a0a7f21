package jq

import (
	"strings"
	"unicode/utf8"

	"github.com/itchyny/gojq"
)

// stride is the number of characters between two offsets of a text's index. Shorter texts need none.
const stride = 128

// longTexts remembers the last few texts that a program has sliced or extended, which a loop does again.
// Comparing a text with itself takes constant time.
type longTexts struct {
	indexes  [4]textIndex
	builders [4]strings.Builder
	next     int
}

type textIndex struct {
	text    string
	length  int // in characters
	offsets []int
}

// rewriteSlice turns a[$i:$j] into a call of _slice_of.
func rewriteSlice(t *gojq.Term) {
	head, index := gojq.Term{Type: gojq.TermTypeIdentity}, t.Index
	if n := len(t.SuffixList); n > 0 {
		head, index = *t, t.SuffixList[n-1].Index
		head.SuffixList = t.SuffixList[:n-1]
	}
	if index != nil && index.IsSlice && index.Start != nil && find[*gojq.Func](index.Start) != nil && index.End != nil {
		*t = *call("_slice_of", &gojq.Query{Term: &head}, index.Start, index.End).Term
	}
}

// slice returns null if gojq must do the work.
func (l *longTexts) slice(v any, args []any) any {
	text, _ := v.(string)
	from, isFrom := asIndex(args[0], 0)
	to, isTo := asIndex(args[1], 0)
	if len(text) < stride || !isFrom || !isTo || to < from {
		return nil
	}
	x := l.index(text)
	return text[x.offset(from):x.offset(to)]
}

func (l *longTexts) index(text string) textIndex {
	for _, x := range l.indexes {
		if x.text == text {
			return x
		}
	}
	x := textIndex{text: text}
	for offset := range text {
		if x.length%stride == 0 {
			x.offsets = append(x.offsets, offset)
		}
		x.length++
	}
	l.next++
	l.indexes[l.next%len(l.indexes)] = x
	return x
}

func (x textIndex) offset(character int) int {
	if character >= x.length {
		return len(x.text)
	}
	offset := x.offsets[character/stride]
	for range character % stride {
		_, size := utf8.DecodeRuneInString(x.text[offset:])
		offset += size
	}
	return offset
}

// join returns null unless both arguments are text.
func (l *longTexts) join(_ any, args []any) any {
	left, isLeft := args[0].(string)
	right, isRight := args[1].(string)
	if !isLeft || !isRight {
		return nil
	} else if len(left) < 4096 {
		return left + right
	}
	for i := range l.builders {
		if b := &l.builders[i]; b.String() == left {
			b.WriteString(right)
			return b.String()
		}
	}
	l.next++
	b := &l.builders[l.next%len(l.builders)]
	b.Reset()
	b.Grow(len(left) + len(right))
	b.WriteString(left)
	b.WriteString(right)
	return b.String()
}
