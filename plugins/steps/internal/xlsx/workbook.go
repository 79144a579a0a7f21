package xlsx

import (
	"cmp"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// These limit the elements of the parts that are held in memory.
const (
	maxElements     = 1e6
	maxTextElements = 4e6
)

// workbook holds the parts that a workbook's sheets share.
type workbook struct {
	*container
	names []string // of the sheets, in order
	// sheets holds each sheet's part by lowercase name.
	sheets map[string]string
	hidden map[string]bool // by sheet name
	texts  []string        // the shared strings
	styles []numberFormat
	// recalculates means that the writer asked Excel to calculate all formulas when it opens the file.
	// manual means that it saved the file without calculating.
	date1904, recalculates, manual bool
}

func openWorkbook(c *container) (*workbook, error) {
	b := &workbook{container: c, sheets: map[string]string{}, hidden: map[string]bool{}}
	root, err := b.relationshipsOf("")
	if err != nil {
		return nil, err
	}
	main := root.byType["officeDocument"]
	if path.Ext(main) != ".xml" {
		return nil, errNotWorkbook
	}
	related, err := b.relationshipsOf(main)
	if err != nil {
		return nil, err
	}
	if err := b.readSheetList(main, related); err != nil {
		return nil, err
	}
	if len(b.names) == 0 {
		return nil, errNotWorkbook
	}
	// Some writers rely on the usual names.
	if err := b.readTexts(cmp.Or(related.byType["sharedStrings"], "xl/sharedstrings.xml")); err != nil {
		return nil, err
	}
	return b, b.readStyles(cmp.Or(related.byType["styles"], "xl/styles.xml"))
}

// load scans a part of at most limit elements. A missing part is empty, and fails whatever refers to it.
func (b *workbook) load(key string, limit int, visit func(t *xmlscan.Token, depth int) error) error {
	if part := b.parts[key]; part == nil || part.UncompressedSize64 == 0 {
		return nil
	}
	return b.scan(key, func(t *xmlscan.Token, depth int) error {
		if t.Kind == xmlscan.Start {
			limit--
		}
		if limit < 0 {
			return fmt.Errorf("the workbook has too many texts, names or styles in %.80q; ask the sender for a smaller workbook or for CSV", key)
		}
		return visit(t, depth)
	})
}

// relationships holds the keys of the parts that a part refers to.
type relationships struct{ byID, byType map[string]string }

// relationshipsOf returns the relationships of a part, or those of the container for "".
func (b *workbook) relationshipsOf(key string) (relationships, error) {
	dir, base := path.Split(key)
	r := relationships{map[string]string{}, map[string]string{}}
	return r, b.load(dir+"_rels/"+base+".rels", maxElements, func(t *xmlscan.Token, _ int) error {
		if !starts(t, "Relationship") {
			return nil
		}
		target := partKey(attribute(t, "Target"))
		if !path.IsAbs(target) {
			target = "/" + dir + target
		}
		if target = path.Clean(target)[1:]; b.parts[target] != nil {
			r.byID[attribute(t, "Id")] = target
			r.byType[path.Base(attribute(t, "Type"))] = target // the rest differs in Strict workbooks
		}
		return nil
	})
}

func (b *workbook) readSheetList(key string, related relationships) error {
	used := map[string]bool{}
	return b.load(key, maxElements, func(t *xmlscan.Token, depth int) (err error) {
		switch {
		case depth == 2 && starts(t, "workbookPr"):
			b.date1904, err = flag(t, "date1904")
		case depth == 2 && starts(t, "calcPr"):
			b.recalculates, err = flag(t, "fullCalcOnLoad")
			b.manual = attribute(t, "calcMode") == "manual" && attribute(t, "calcOnSave") == "0"
		case depth == 3 && starts(t, "sheet"):
			name := attribute(t, "name")
			part := related.byID[attribute(t, "id")]
			repeated := used[part] || b.sheets[strings.ToLower(name)] != ""
			if part == "" || repeated {
				return damaged(fmt.Errorf("sheet %.40q is missing or appears twice", name))
			}
			used[part] = true
			b.sheets[strings.ToLower(name)] = part
			b.names = append(b.names, name)
			b.hidden[name] = cmp.Or(attribute(t, "state"), "visible") != "visible"
		}
		return err
	})
}

func flag(t *xmlscan.Token, name string) (bool, error) {
	value, err := strconv.ParseBool(cmp.Or(strings.TrimSpace(attribute(t, name)), "0"))
	if err != nil {
		return false, damaged(fmt.Errorf("%s is invalid", name))
	}
	return value, nil
}

func (b *workbook) readTexts(key string) error {
	var content cellText
	inItem := false
	return b.load(key, maxTextElements, func(t *xmlscan.Token, depth int) error {
		switch {
		case t.Kind == xmlscan.Start && depth == 2:
			inItem = starts(t, "si")
		case !inItem:
		case t.Kind == xmlscan.End && depth == 1:
			b.texts = append(b.texts, content.take())
		default:
			content.add(t, depth)
		}
		return nil
	})
}
