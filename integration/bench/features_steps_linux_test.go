package bench

import "fmt"

// stage is a row that runs one step. It counts the plugin and its child processes.
type stage struct {
	// name starts with the step's name.
	name string
	// with has the step's settings, and file is one that they refer to, usually from testdata/features.
	with, file string
	// tool is a shell command for the same work. "$@" are the input files.
	tool string
	// opaque means that the output hides the markers, so only the next stage can check it.
	opaque bool
}

// chain is a list of stages. Each reads the outputs of the one before it.
type chain struct {
	in     input
	large  int
	stages []stage
}

func one(in input, large int, s stage) chain { return chain{in, large, []stage{s}} }

// thereAndBack converts to another format and back. Both directions get the settings.
func thereAndBack(in input, large int, from, to, settings, file string) chain {
	convert := func(from, to string) stage {
		return stage{name: "convert " + from + " to " + to, with: fmt.Sprintf("from: %s, to: %s, %s", from, to, settings), file: file, tool: convertTools[from+" "+to]}
	}
	return chain{in, large, []stage{convert(from, to), convert(to, from)}}
}

// mapping runs the same program in transform and in jq.
func mapping(in input, large int, name, program string) chain {
	return one(in, large, stage{name: "transform " + name, with: fmt.Sprintf("program: %q", program), tool: "jq -c '" + program + `' "$@"`})
}

// textMapping compares with Python, because jq 1.6 is quadratic on long text.
func textMapping(name, program, expression string) chain {
	tool := python(`t = json.load(f)["text"]; print(json.dumps(` + expression + `))`)
	return one(longText, 5000, stage{name: "transform " + name, with: fmt.Sprintf("program: %q", program), tool: tool})
}

// registryChains encode and decode orders, and map them for comparison: as messages, and as one Kafka batch.
func registryChains(name, file, message string) []chain {
	const order = `{"id":"VALUE","customer":NUMBER,"amount":59.70,"placed_at":"2027-01-05T08:00:00.000Z","note":"Leave it at the gate"}`
	stages := func(scope, format, program string) []stage {
		schemas := fmt.Sprintf("schemas: [{id: 1, subject: orders, file: %s}], %s", file, format)
		return []stage{
			{name: "registry " + scope + " to " + name, with: "action: encode, subject: orders, " + message + schemas, file: file, opaque: true},
			{name: "registry " + scope + " from " + name, with: "action: decode, " + schemas, file: file},
			{name: "transform " + scope + " from " + name, with: fmt.Sprintf("program: %q", program)},
		}
	}
	split := stage{name: "split lines for " + name, with: "format: lines"}
	return []chain{
		{repeated("in.jsonl", "orders", "", order+"\n", "", 0), 100, append([]stage{split}, stages("each message", "", "{id, amount}")...)},
		{repeated("in.jsonl", "orders", "", `{"key":"NUMBER","value":`+order+"}\n", "", 0), 10_000, stages("records", "format: records", "{key, value: (.value | {id, amount})}")},
	}
}

func python(statements string) string {
	return `python3 -c 'import csv, json, re, sys, xml.etree.ElementTree as xml; f = open(sys.argv[1]); ` + statements + `' "$@"`
}

var convertTools = map[string]string{
	"csv json": python(`print(json.dumps(list(csv.DictReader(f))))`),
	"json csv": `jq -r '.[] | [.[]] | @csv' "$@"`,
	"xml csv":  python(`csv.writer(sys.stdout).writerows([c.text for c in r] for r in xml.parse(f).getroot())`),
	"xml json": python(`print(json.dumps([{c.tag: c.text for c in r} for r in xml.parse(f).getroot()]))`),
}

const (
	fixedFields = "fields: [{name: id, width: 12}, {name: qty, type: integer, width: 12, align: left}, {name: rest, width: 72}]"
	smimeKeys   = `identity: "${file:DIR/key.pem}", partner_certificates: "${file:DIR/certificate.pem}"`
	pgpKeys     = `private_keys: ["${file:DIR/private.asc}"], public_keys: ["${file:DIR/public.asc}"]`
	xmllint     = `xmllint --noout "$@"`
)

func stepChains() []chain {
	csv, json, xml := csvSyntax.many(), jsonSyntax.many(), xmlSyntax.many()
	all := []chain{
		thereAndBack(fixedSyntax.many(), 20_000, "fixed", "json", fixedFields, ""),
		thereAndBack(flatOrders, 10_000, "flat", "json", "layout: orders.yaml", "orders.yaml"),
		thereAndBack(flatOrders, 10_000, "flat", "xml", "layout: orders.yaml", "orders.yaml"),

		{csv, 300, []stage{
			{name: "split lines", with: "format: lines"},
			{name: "set", with: `properties: {n: 'filename.split("-")[0].upperAscii()'}`},
			{name: "filter", with: `keep: 'filename.endsWith(".csv")'`}}},
		{json, 200, []stage{
			{name: "split json", with: "format: json"},
			{name: "transform each message", with: `program: "{id, name}"`, tool: `jq -c '{id, name}' "$@"`}}},
		{xml, 100, []stage{
			{name: "split xml", with: "format: xml"},
			{name: "xsd each message", with: "schemas: [large.xsd]", file: "large.xsd", tool: xmllint + " --schema large.xsd"},
			{name: "xslt each message", with: "stylesheet: rows.xsl", file: "rows.xsl", tool: `xsltproc rows.xsl "$@"`}}},
		one(csv, 1000, stage{name: "split csv", with: "format: csv"}),
		one(flatOrders, 500, stage{name: "split flat", with: "format: flat, layout: orders.yaml, path: orders", file: "orders.yaml"}),
		one(archive("zip"), 500, stage{name: "split zip", with: "format: zip"}),
		one(archive("tar"), 500, stage{name: "split tar", with: "format: tar"}),
		one(xml, 500, stage{name: "disassemble", with: "types: types.yaml", file: "types.yaml"}),
		one(xml, 10_000, stage{name: "assemble", with: "output_encoding: iso-8859-1", tool: `xmllint --encode iso-8859-1 "$@"`}),
		{xml, 10_000, []stage{{name: "soap wrap", with: `action: wrap, version: "1.1"`, tool: xmllint}, {name: "soap unwrap", with: "action: unwrap", tool: xmllint}}},

		one(xml, 10_000, stage{name: "extract xml", with: `format: xml, properties: {n: "sum(/rows/row/qty)"}`, tool: `xmllint --xpath 'sum(/rows/row/qty)' "$@"`}),
		one(json, 20_000, stage{name: "extract json", with: "format: json, properties: {n: absent}", tool: `jq '.[-1].absent' "$@"`}),
		one(repeated("in.csv", "rows", "id,shop\n", "VALUE,north\n", "", 0), 100_000, stage{name: "extract csv", with: "format: csv, properties: {n: shop}"}),
		one(json, 10_000, stage{name: "validate json schema", with: "format: json, schema: rows.json", file: "rows.json"}),
		one(csv, 50_000, stage{name: "command", with: "run: [cat]"}),

		mapping(json, 5000, "map", `map({id, total: ((.qty | tonumber) * 2), to: "\(.name), \(.city)"})`),
		mapping(json, 5000, "group_by", `group_by(.group) | map({ids: map(.id), qty: (map(.qty | tonumber) | add)})`),
		mapping(json, 5000, "sort_by", `sort_by(.name) | unique_by(.id)`),
		mapping(json, 5000, "reduce to an object", `reduce .[] as $r ({}; .[$r.id] = $r.qty)`),
		mapping(json, 5000, "reduce to an array", `reduce .[] as $r ([]; . + [$r.id])`),
		mapping(json, 5000, "reduce to groups", `reduce .[] as $r ({}; .[$r.group] += [$r.id])`),
		mapping(json, 5000, "foreach", `[foreach .[] as $r (0; . + ($r.qty | tonumber); {id: $r.id, sum: .})]`),
		one(json, 5000, stage{name: "transform update", with: `program: ".[].name |= ascii_upcase | del(.[].note)"`}), // jq 1.6 takes minutes
		mapping(json, 2000, "gsub", `map(.name |= gsub("[aeiou]"; "_"))`),
		mapping(json, 5000, "join", `map([.id, .name, .city] | join(";")) | join("\n")`),
		mapping(jsonSyntax.wide(), 300, "with_entries", `map(with_entries(.key |= "x" + .))`),
		textMapping("gsub", `.text | gsub("\n"; "")`, `re.sub("\n", "", t)`),
		textMapping("splits", `[.text | splits(", *")]`, `re.split(", *", t)`),
		textMapping("slices", `.text as $t | [range(0; $t | length; 76) as $i | $t[$i:$i + 76]] | join("")`, `"".join(t[i:i + 76] for i in range(0, len(t), 76))`),

		one(xml, 5000, stage{name: "xslt", with: "stylesheet: rows.xsl", file: "rows.xsl", tool: `xsltproc rows.xsl "$@"`}),
		one(xml, 5000, stage{name: "xsd", with: "schemas: [rows.xsd]", file: "rows.xsd", tool: xmllint + " --schema rows.xsd"}),
		one(workbook("rows", manyRows), 3000, stage{name: "xlsx"}),
		one(workbook("columns", wideRows), 500, stage{name: "xlsx"}),

		{csv, 50_000, []stage{
			{name: "charset to utf-16", with: "to: utf-16le", tool: `iconv -f utf-8 -t utf-16le "$@"`, opaque: true},
			{name: "charset from utf-16", with: "from: utf-16le", tool: `iconv -f utf-16le -t utf-8 "$@"`}}},
		{csv, 50_000, []stage{
			{name: "charset to ibm273", with: "to: ibm273", tool: `iconv -f utf-8 -t ibm273 "$@"`, opaque: true},
			{name: "charset from ibm273", with: "from: ibm273", tool: `iconv -f ibm273 -t utf-8 "$@"`}}},
		{csv, 30_000, []stage{
			{name: "compress gzip", with: "format: gzip", tool: `gzip -c "$@"`, opaque: true},
			{name: "decompress gzip", tool: `gzip -dc "$@"`}}},
		{csv, 30_000, []stage{
			{name: "compress zip", with: "format: zip", tool: `zip -q - "$@"`, opaque: true},
			{name: "decompress zip", tool: `unzip -p "$@"`}}},
		{csv, 50_000, []stage{{name: "compress tar", with: "format: tar"}, {name: "decompress tar"}}},
		{csv, 50_000, []stage{
			{name: "mime encode", with: "action: encode", tool: `openssl base64 -in "$@"`, opaque: true},
			{name: "mime decode", with: "action: decode", tool: `python3 -c 'import email, sys; email.message_from_file(open(sys.argv[1])).get_payload(decode=True)' "$@"`}}},
		{csv, 20_000, []stage{
			{name: "mime encrypt", with: `action: encode, encrypt: true, partner_certificates: "${file:DIR/certificate.pem}"`, tool: `openssl cms -encrypt -aes256 -in "$@" certificate.pem`, opaque: true},
			{name: "mime decrypt", with: "action: decode, allow_unsigned: true, " + smimeKeys, tool: `openssl cms -decrypt -inkey key.pem -in "$@"`}}},
		{csv, 20_000, []stage{
			{name: "mime sign", with: `action: encode, sign: detached, identity: "${file:DIR/key.pem}"`, tool: `openssl cms -sign -signer key.pem -in "$@"`, opaque: true},
			{name: "mime verify", with: "action: decode, " + smimeKeys, tool: `openssl cms -verify -noverify -in "$@"`}}},
		{csv, 30_000, []stage{
			{name: "pgp encrypt", with: "action: encrypt, " + pgpKeys, tool: `gpg -se -r bench -o - "$@"`, opaque: true},
			{name: "pgp decrypt", with: "action: decrypt, " + pgpKeys, tool: `gpg -d "$@"`}}},
	}
	all = append(all, registryChains("avro", "order.avsc", "")...)
	all = append(all, registryChains("protobuf", "order.proto", "message: Order, ")...)
	for _, shape := range []struct {
		of    func(syntax) input
		large int
	}{{syntax.many, 10_000}, {syntax.wide, 1500}} {
		csv, json, xml := shape.of(csvSyntax), shape.of(jsonSyntax), shape.of(xmlSyntax)
		all = append(all,
			thereAndBack(csv, shape.large, "csv", "json", "delimiter: comma", ""),
			thereAndBack(csv, shape.large, "csv", "xml", "delimiter: comma", ""),
			chain{xml, shape.large, []stage{
				{name: "convert xml to json", with: "from: xml, to: json, arrays: [row]", tool: convertTools["xml json"]},
				{name: "convert json to xml", with: "from: json, to: xml"}}},
			one(csv, shape.large, stage{name: "validate csv", with: "format: csv, delimiter: comma", tool: python(`sum(1 for r in csv.reader(f))`)}),
			one(json, shape.large, stage{name: "validate json", with: "format: json", tool: `jq empty "$@"`}),
			one(xml, shape.large, stage{name: "validate xml", with: "format: xml", tool: xmllint}))
	}
	for _, s := range []syntax{csvSyntax, jsonSyntax, xmlSyntax} {
		split := stage{name: "split " + s.extension, with: "format: " + s.extension}
		all = append(all, one(s.wide(), 1500, split))
	}
	for _, e := range []struct {
		format, path string
		many, long   input
	}{{"x12", "PO199", x12Many, x12Long}, {"edifact", "FTX4", edifactMany, edifactLong}, {"hl7", "NTE-3", hl7Many, hl7Long}} {
		all = append(all,
			thereAndBack(e.many, 1000, e.format, "json", "", ""),
			thereAndBack(e.many, 1000, e.format, "xml", "", ""),
			thereAndBack(e.long, 5000, e.format, "json", "", ""),
			one(e.many, 500, stage{name: "split " + e.format, with: "format: " + e.format}),
			one(e.long, 50_000, stage{name: "extract " + e.format, with: fmt.Sprintf("format: %s, properties: {n: %s}", e.format, e.path)}))
	}
	return all
}

func stepScenarios() (all []scenario) {
	for _, c := range stepChains() {
		s := scenario{large: c.large, unit: c.in.unit, start: c.start}
		for _, stage := range c.stages {
			s.rows = append(s.rows, fmt.Sprintf("step %s, %s", stage.name, c.in.unit))
		}
		all = append(all, s)
	}
	return all
}
