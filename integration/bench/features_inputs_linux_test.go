package bench

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/xuri/excelize/v2"
)

// marker occurs n times in an input of size n, so that counting it checks the output in any format.
const marker = "Zq"

// input generates a file.
type input struct {
	name, unit string
	generate   func(b *testing.B, rng *rand.Rand, n int) []byte
}

// word returns 4 to 10 lowercase letters.
func word(rng *rand.Rand) string {
	letters := make([]byte, 4+rng.IntN(7))
	for i := range letters {
		letters[i] = byte('a' + rng.IntN(26))
	}
	return string(letters)
}

// grid returns the rows of a table. The first row holds the column names.
type grid func(rng *rand.Rand, n int) [][]string

// manyRows has n rows of eight fields.
func manyRows(rng *rand.Rand, n int) [][]string {
	rows := [][]string{{"id", "qty", "group", "name", "street", "city", "item", "note"}}
	for i := range n {
		rows = append(rows, []string{marker + strconv.Itoa(i), strconv.Itoa(1 + rng.IntN(999)), "g" + strconv.Itoa(rng.IntN(100)),
			word(rng), word(rng), word(rng), word(rng), word(rng)})
	}
	return rows
}

// wideRows has 50 rows of n fields.
func wideRows(rng *rand.Rand, n int) [][]string {
	rows := make([][]string, 51)
	for column := range n {
		rows[0] = append(rows[0], "f"+strconv.Itoa(column))
		rows[1] = append(rows[1], marker+word(rng))
		for i := 2; i < len(rows); i++ {
			rows[i] = append(rows[i], word(rng))
		}
	}
	return rows
}

// syntax describes a text format for tables. A cell's format gets the column's name and the value.
type syntax struct {
	extension                                        string
	header                                           bool
	head, row, cell, betweenCells, betweenRows, tail string
}

var (
	csvSyntax   = syntax{extension: "csv", header: true, row: "%s\n", cell: "%[2]s", betweenCells: ","}
	fixedSyntax = syntax{extension: "txt", row: "%s\n", cell: "%-12[2]s"}
	jsonSyntax  = syntax{extension: "json", head: "[", row: "{%s}", cell: `"%s":"%s"`, betweenCells: ",", betweenRows: ",\n", tail: "]"}
	xmlSyntax   = syntax{extension: "xml", head: "<rows>", row: "<row>%s</row>\n", cell: "<%[1]s>%[2]s</%[1]s>", tail: "</rows>"}
)

func (s syntax) many() input { return s.table("rows", manyRows) }
func (s syntax) wide() input { return s.table("columns", wideRows) }

func (s syntax) table(unit string, g grid) input {
	return input{"in." + s.extension, unit, func(_ *testing.B, rng *rand.Rand, n int) []byte {
		rows := g(rng, n)
		names, cells := rows[0], make([]string, len(rows[0]))
		if !s.header {
			rows = rows[1:]
		}
		lines := make([]string, len(rows))
		for i, row := range rows {
			for column, value := range row {
				cells[column] = fmt.Sprintf(s.cell, names[column], value)
			}
			lines[i] = fmt.Sprintf(s.row, strings.Join(cells, s.betweenCells))
		}
		return []byte(s.head + strings.Join(lines, s.betweenRows) + s.tail)
	}}
}

func workbook(unit string, g grid) input {
	return input{"in.xlsx", unit, func(b *testing.B, rng *rand.Rand, n int) []byte {
		book := excelize.NewFile()
		defer book.Close()
		sheet, err := book.NewStreamWriter("Sheet1")
		mustSucceed(b, err)
		for i, row := range g(rng, n) {
			cells := make([]any, len(row))
			for column, value := range row {
				cells[column] = value
			}
			mustSucceed(b, sheet.SetRow("A"+strconv.Itoa(i+1), cells))
		}
		mustSucceed(b, sheet.Flush())
		file, err := book.WriteToBuffer()
		mustSucceed(b, err)
		return file.Bytes()
	}}
}

// repeated writes an item n times, with a marker for VALUE and the item's number for NUMBER. In the
// tail, COUNT is n plus extra.
func repeated(name, unit, head, item, tail string, extra int) input {
	return input{name, unit, func(_ *testing.B, rng *rand.Rand, n int) []byte {
		text := []byte(head)
		for i := range n {
			numbered := strings.ReplaceAll(item, "NUMBER", strconv.Itoa(1001+i))
			text = append(text, strings.ReplaceAll(numbered, "VALUE", marker+word(rng))...)
		}
		return append(text, strings.ReplaceAll(tail, "COUNT", strconv.Itoa(n+extra))...)
	}}
}

const (
	x12Head = "ISA*00*          *00*          *ZZ*SHOP           *ZZ*ACME           *270104*1200*^*00501*000000001*0*P*>~" +
		"GS*PO*SHOP*ACME*20270104*1200*1*X*005010~"
	edifactHead = "UNB+UNOC:3+SHOP+ACME+270104:1200+1'"
	hl7Head     = "MSH|^~\\&|LAB|A|EHR|B|20270104120000||ORU^R01|NUMBER|P|2.5\r"
)

var (
	x12Many = repeated("in.edi", "messages", x12Head,
		"ST*850*NUMBER~BEG*00*SA*VALUE**20270104~N1*ST*Depot~PO1*1*12*EA*9.5**VP*A17~CTT*1~SE*6*NUMBER~", "GE*COUNT*1~IEA*1*000000001~", 0)
	x12Long = repeated("in.edi", "segments", x12Head+"ST*850*0001~",
		"PO1*NUMBER*12*EA*9.5**VP*VALUE~", "SE*COUNT*0001~GE*1*1~IEA*1*000000001~", 2)
	edifactMany = repeated("in.edi", "messages", edifactHead,
		"UNH+NUMBER+ORDERS:D:96A:UN'BGM+220+VALUE'DTM+137:20270104:102'LIN+1++A17:SA'QTY+21:12'UNT+6+NUMBER'", "UNZ+COUNT+1'", 0)
	edifactLong = repeated("in.edi", "segments", edifactHead+"UNH+1+ORDERS:D:96A:UN'", "LIN+NUMBER++VALUE:SA'", "UNT+COUNT+1'UNZ+1+1'", 2)
	hl7Many     = repeated("in.hl7", "messages", "", hl7Head+"PID|1||VALUE^^^A^MR||Doe^Jane\rOBX|1|NM|GLU^Glucose||5.4|mmol/L\r", "", 0)
	hl7Long     = repeated("in.hl7", "segments", hl7Head, "OBX|NUMBER|ST|GLU^Glucose||VALUE\r", "", 0)
	flatOrders  = repeated("in.txt", "orders", "H,ACME\n", "O,VALUE\nLbolt  001250\nLnut   000075\n", "T,COUNT\n", 0)
	longText    = repeated("in.json", "lines", `{"text":"`, `VALUE für Zeile NUMBER, `+strings.Repeat("x", 40)+`\n`, `"}`, 0)
)

type archiveWriter interface {
	AddFS(files fs.FS) error
	Close() error
}

// archive has n small files.
func archive(format string) input {
	return input{"in." + format, "files", func(b *testing.B, rng *rand.Rand, n int) []byte {
		files := fstest.MapFS{}
		for i := range n {
			files[fmt.Sprintf("%d.txt", i)] = &fstest.MapFile{Data: []byte(marker + word(rng)), Mode: 0o644}
		}
		var packed bytes.Buffer
		var w archiveWriter = tar.NewWriter(&packed)
		if format == "zip" {
			w = zip.NewWriter(&packed)
		}
		mustSucceed(b, w.AddFS(files))
		mustSucceed(b, w.Close())
		return packed.Bytes()
	}}
}
