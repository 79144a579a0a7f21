// Package xlsx provides the step that reads Excel workbooks.
//
// It scans the workbook's XML itself, because excelize skips what it cannot parse and expects parts
// at fixed paths. excelize only formats the columns of as_displayed.
package xlsx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/archive"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	sheetProperty = csvfile.SheetProperty
	contentType   = "text/csv; charset=utf-8"
)

type settings struct {
	Sheet            string   `json:"sheet,omitempty" jsonschema_description:"Name of the sheet to read. Default: the only sheet with data that is not ignored."`
	IgnoreSheets     []string `json:"ignore_sheets,omitempty" jsonschema_description:"Names or globs of sheets to discard, ignoring case. Any other sheet that has data and is not read fails the message."`
	SplitSheets      bool     `json:"split_sheets,omitempty" jsonschema_description:"Make each sheet with data a message of its own. Only for receive locations."`
	Header           *bool    `json:"header,omitempty" jsonschema_description:"Whether the first row with data holds the column names. By default it does, but a sheet fails if those names include a number or date."`
	SkipRows         int      `json:"skip_rows,omitempty" jsonschema:"minimum=0" jsonschema_description:"Number of rows to discard at the top of the sheet, such as a title."`
	AsDisplayed      []string `json:"as_displayed,omitempty" jsonschema_description:"Columns to read as Excel displays them, which may round numbers. Use their names, or their letters with header: false."`
	ErrorCells       string   `json:"error_cells" jsonschema:"enum=fail,enum=keep,default=fail" jsonschema_description:"Whether a cell with an error such as #N/A fails the workbook, or is passed on as text, so that a later step can reject only its record."`
	ZeroFormulas     string   `json:"zero_formulas" jsonschema:"enum=fail,enum=keep,default=fail" jsonschema_description:"Whether a sheet fails if all its formulas are 0 and come from a library that stores 0 for a formula without a result. Use keep only if the sender calculates them."`
	HiddenCells      string   `json:"hidden_cells" jsonschema:"enum=fail,enum=keep,enum=drop,default=fail" jsonschema_description:"Whether data in hidden or filtered rows, hidden columns and hidden sheets fails the workbook, is read, or is left out."`
	MergedCells      string   `json:"merged_cells" jsonschema:"enum=fail,enum=repeat,enum=first,default=fail" jsonschema_description:"Whether a value in cells that are merged across records fails the workbook, is repeated in each record, or is only in the first."`
	SpreadsheetSafe  *bool    `json:"spreadsheet_safe,omitempty" jsonschema_description:"For text cells: true puts an apostrophe before text that a spreadsheet could run as a formula, and false writes it unchanged. By default, a formula fails the message."`
	OnEmpty          string   `json:"on_empty" jsonschema:"enum=fail,enum=drop,default=fail" jsonschema_description:"Whether a workbook without records fails, or is dropped with a reason in its history."`
	MaxUnpackedBytes int64    `json:"max_unpacked_bytes" jsonschema:"minimum=1,default=268435456" jsonschema_description:"Maximum unpacked size of a workbook in bytes. Its texts are held in memory."`
}

// Validate checks the settings.
func (s settings) Validate() error {
	if s.Sheet != "" && s.SplitSheets {
		return sdk.PropertyErrorf("sheet", "conflicts with split_sheets; remove one of them")
	}
	for _, pattern := range s.IgnoreSheets {
		if _, err := path.Match(pattern, ""); err != nil {
			return sdk.PropertyErrorf("ignore_sheets", "%q is not a valid glob; check its brackets and backslashes", pattern)
		}
	}
	for _, column := range s.AsDisplayed {
		if _, err := excelize.ColumnNameToNumber(column); err != nil && !s.hasHeader() {
			return sdk.PropertyErrorf("as_displayed", "%q is not a column's letter, which header: false requires", column)
		}
	}
	return nil
}

func (s settings) hasHeader() bool { return s.Header == nil || *s.Header }

func (s settings) ignores(sheet string) bool {
	return !strings.EqualFold(sheet, s.Sheet) && slices.ContainsFunc(s.IgnoreSheets, func(pattern string) bool {
		return filename.Match(pattern, sheet, true)
	})
}

// Step returns the xlsx step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name: "xlsx", Summary: "Converts a sheet of an Excel workbook to CSV.", Context: []string{sheetProperty, csvfile.RowsProperty},
	}, openStep)
}

func openStep(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) {
	return &step{settings: s}, nil
}

type step struct {
	settings
}

func (s *step) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	c, err := openContainer(in.Content, s.MaxUnpackedBytes)
	if err != nil {
		return err
	}
	own := *s
	if in.Context[formula.ConvertedProperty] != "" { // no spreadsheet opens this CSV
		own.SpreadsheetSafe = new(false)
	}
	return memory.Hold(ctx, 2*c.size, func() error { return own.convert(c, in, out) })
}

func (s *step) convert(c *container, in *sdk.StepInput, out *sdk.StepOutput) error {
	book, err := openWorkbook(c)
	if err != nil {
		return err
	}
	tables, err := s.selectTables(book, out)
	switch {
	case err != nil:
		return err
	case len(tables) > 0:
		return s.write(tables, in.Name, out)
	case s.OnEmpty != "drop":
		return errors.New("the workbook has no records to read; check the file and the step's settings")
	}
	out.Drop("the workbook has no records to read")
	return nil
}

// selectTables returns the tables that have records, and accounts for the rows of every sheet.
func (s *step) selectTables(book *workbook, out *sdk.StepOutput) (tables []*table, _ error) {
	names, chosen := book.names, s.Sheet
	if chosen != "" && !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, chosen) }) {
		return nil, fmt.Errorf("the workbook has no sheet %q; its sheets include %.40q", chosen, names[:min(len(names), 10)])
	}
	for _, name := range names {
		t, err := survey(book, name, s.settings)
		if err != nil {
			return nil, err
		}
		if all := t.skipped + t.rows; all == 0 || s.ignores(name) || t.isHiddenSheet && s.HiddenCells == "drop" {
			out.Count(sdk.RecordCounts{In: all + t.dropped, Skipped: all + t.dropped})
			continue
		}
		t.skipped += t.dropped
		if chosen != "" && !strings.EqualFold(name, chosen) && !s.SplitSheets {
			return nil, fmt.Errorf("sheet %q has data that would be lost by reading only %q; list a sheet in ignore_sheets if it has only notes, or use split_sheets to deliver the records of both", name, chosen)
		}
		if err := cmp.Or(t.hidden, t.checkZeros(), t.check()); err != nil {
			return nil, err
		}
		out.Count(sdk.RecordCounts{In: t.skipped + t.records(), Out: t.records(), Skipped: t.skipped})
		if chosen = name; t.records() > 0 {
			tables = append(tables, t)
		} else { // not even its header is written
			out.Count(sdk.RecordCounts{In: t.rows, Skipped: t.rows})
		}
	}
	return tables, nil
}

func (s *step) write(tables []*table, name string, out *sdk.StepOutput) error {
	stem, _ := archive.TrimExtension(name, ".xlsx", ".xlsm")
	out.SetFormat(sdk.Format{Type: "csv", Encoding: "UTF-8", Delimiter: ",", Header: s.hasHeader()})
	if !s.SplitSheets {
		if out.Set(sheetProperty, tables[0].sheet); name != "" {
			out.Rename(stem + ".csv")
		}
		out.Set(csvfile.RowsProperty, tables[0].numbers.String())
		return tables[0].writeCSV(out.Replace(contentType))
	}
	for _, t := range tables {
		part := sdk.StepPart{Position: sheetPosition(t.sheet), ContentType: contentType, Context: map[string]string{sheetProperty: t.sheet}}
		part.Context[csvfile.RowsProperty] = t.numbers.String()
		if name != "" {
			part.Name = stem + "-" + archive.SafeName(t.sheet) + ".csv"
		}
		if err := t.writeCSV(out.Part(part)); err != nil {
			return err
		}
	}
	return nil
}
