package main

import "testing"

func TestFormulasDoNotReachCSV(t *testing.T) {
	const link, harmless = `{"a":"=SUM(A1)","b":"+49 30 1234","c":-5}`, `{"a":"@ann","b":"- none -","c":"-5"}`
	const byConvert, byProgram = "convert from: json, to: csv", "transform output: text, program: '[.[]] | @csv'"
	checkOutcomes(t, []chainCase{
		{byConvert, link, `error: field "a" would run as a formula`},
		{byConvert, `{"=A1":1}`, "error: the name of column 1 would run"},
		{byConvert, harmless, "a,b,c@ann,- none -,-5"},
		{byConvert + ", spreadsheet_safe: true", link, "a,b,c'=SUM(A1),+49 30 1234,-5"},
		{byConvert + ", spreadsheet_safe: false", link, "a,b,c=SUM(A1),+49 30 1234,-5"},
		{byProgram, link, "error: column 1 would run as a formula"},
		{`transform output: text, program: '[.[]] | try @tsv catch ""'`, link, "error: column 1 would run as a formula"},
		{byProgram, harmless, `"@ann","- none -","-5"`},
		{byProgram + ", spreadsheet_safe: true", link, `"'=SUM(A1)","+49 30 1234",-5`},
		{byProgram + ", spreadsheet_safe: false", link, `"=SUM(A1)","+49 30 1234",-5`},
	})
}

func TestDatesAndThousandsSeparators(t *testing.T) {
	const fields = ", fields: [{name: d, type: date, format: dd.MM.yyyy}, {name: n, type: number}]"
	const european = csvToLines + ", decimal_separator: comma, thousands_separator: point" + fields
	const toCSV = "convert from: json, to: csv, delimiter: ';', decimal_separator: comma" + fields
	checkOutcomes(t, []chainCase{
		{european, "d;n\n04.01.2027;1.234,50\n;-1.000.000\n05.01.2027;1234\n", `{"d":"2027-01-04","n":1234.50}{"d":null,"n":-1000000}{"d":"2027-01-05","n":1234}`},
		{european, "d;n\n04.01.2027;12.50\n", "error: check decimal_separator and thousands_separator"},
		{european, "d;n\n04.01.2027;0.125\n", "error: is not a number"},
		{european, "d;n\n04.01.2027;1,234.50\n", "error: is not a number"},
		{european, "d;n\n04.01.2027;1_234\n", "error: is not a number"},
		{european, "d;n\n31.02.2027;1\n", `error: field "d" is not a date in the format dd.MM.yyyy`},
		{csvToLines + ", thousands_separator: space" + fields, "d;n\n;1\u00a0234 567.5\n", `{"d":null,"n":1234567.5}`},
		{csvToLines + ", thousands_separator: comma" + fields, "d,n\n,\"1,234.5\"\n", `{"d":null,"n":1234.5}`},
		{csvToLines + ", thousands_separator: point", "", "error: must differ from decimal_separator"},
		{csvToLines + ", fields: [{name: d, type: date}]", "d\n4/1/27\n", "error: in the format ISO 8601"},
		{csvToLines + ", fields: [{name: d, format: yyyy}]", "", "error: requires type date"},
		{toCSV, `{"d":"2027-01-04","n":1234.50}`, "d;n04.01.2027;1234,50"},
		{toCSV, `{"d":"04.01.2027","n":1}`, "error: is not an ISO 8601 date"},
		{"convert from: json, to: fixed, fields: [{name: d, type: date, format: yyyyMMdd, width: 8}]", `{"d":"2027-01-04"}`, "20270104"},
	})
}
