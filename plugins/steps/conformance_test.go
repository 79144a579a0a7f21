package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	openpgp "github.com/ProtonMail/go-crypto/openpgp/v2"
	"github.com/xuri/excelize/v2"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

const (
	xmlSample     = `<?xml version="1.0"?><o:orders xmlns:o="urn:acme"><o:order id="1">a &amp; b</o:order><o:order id="2"/></o:orders>`
	jsonSample    = `[{"id": "1", "item": "bolt"}, {"id": "2", "item": "nut"}]`
	csvSample     = "id,item\n1,bolt\n2,\"nut, small\"\n"
	edifactSample = "UNA:+.? 'UNB+UNOC:3+ACME+BANK+240101:1200+1'UNH+1+ORDERS:D:96A:UN'BGM+220+17'UNT+3+1'UNZ+1+1'"
	hl7Sample     = "MSH|^~\\&|LAB||||||ADT^A01|1|P|2.5\rPID|1||42\r"
	x12Sample     = "ISA*00*          *00*          *ZZ*ACME           *ZZ*BANK           *240101*1200*U*00401*000000001*0*P*:~" +
		"GS*PO*ACME*BANK*20240101*1200*1*X*004010~ST*850*0001~BEG*00*SA*17~SE*3*0001~GE*1*1~IEA*1*000000001~"
)

// newCase returns a case with one sample and any number of invalid inputs.
func newCase(settings with, sample string, invalid ...string) steptest.Case {
	c := steptest.Case{Config: steptest.Config{With: settings}, Samples: []steptest.Input{{Name: "orders.dat", Content: []byte(sample)}}}
	for _, content := range invalid {
		c.Invalid = append(c.Invalid, steptest.Input{Content: []byte(content)})
	}
	return c
}

func conformanceCases(t *testing.T) map[string][]steptest.Case {
	zipped, tarred, gzipped := archives(t)
	return map[string][]steptest.Case{
		"assemble": {withTypes(newCase(with{"output_encoding": "utf-16"}, xmlSample, "<other/>"))},
		"charset":  {newCase(with{"from": "utf-8", "to": "windows-1252", "line_endings": "crlf"}, "Müller\n", "漢")},
		"command":  commandCases(t),
		"compress": {newCase(with{"format": "zip"}, csvSample), newCase(with{"format": "gzip"}, csvSample), newCase(with{"format": "tar"}, csvSample)},
		"convert": {
			newCase(with{"from": "csv", "to": "xml"}, csvSample, "id,item\n1,\"bolt\n"),
			newCase(with{"from": "json", "to": "xml"}, jsonSample, "[{"),
			newCase(with{"from": "xml", "to": "json", "arrays": []string{"o:order"}, "namespaces": with{"o": "urn:acme"}}, xmlSample, "<rows>"),
			newCase(with{"from": "json", "to": "csv"}, jsonSample, "[{"),
			newCase(with{"from": "xml", "to": "csv"}, "<rows><row><id>1</id></row><row><id>2</id></row></rows>", "<rows>"),
			newCase(with{"from": "fixed", "to": "json", "fields": []with{{"name": "id", "width": 2}, {"name": "item", "width": 4}}}, "01bolt\n02nut \n"),
		},
		"decompress":  {newCase(nil, zipped, csvSample), newCase(nil, tarred), newCase(nil, gzipped)},
		"disassemble": {newCase(nil, xmlSample, "<a>"), withTypes(newCase(with{}, xmlSample, "<other/>"))},
		"extract": {
			newCase(with{"format": "xml", "properties": with{"id": "/*/*[1]/@id"}}, xmlSample, "text"),
			newCase(with{"format": "json", "properties": with{"id": "id"}}, `{"id": "1"}`, "{"),
			newCase(with{"format": "csv", "properties": with{"id": "id"}}, "id,item\n1,bolt\n1,nut\n", csvSample),
			newCase(with{"format": "x12"}, x12Sample, "ISA*"),
			newCase(with{"format": "edifact"}, edifactSample, "UNA"),
			newCase(with{"format": "hl7", "properties": with{"id": "PID-3.1"}}, hl7Sample, "PID|1"),
		},
		"filter": {newCase(with{"keep": `filename.endsWith(".csv")`}, csvSample)},
		"mime": {
			newCase(with{"action": "encode"}, csvSample),
			newCase(with{"action": "decode"}, "MIME-Version: 1.0\r\n\r\ntext", csvSample),
		},
		"pgp": pgpCases(t),
		"registry": {
			withSchema(newCase(with{"action": "decode"}, "\x00\x00\x00\x00\x07\x08bolt", "\x00\x00\x00\x00\x07\x08bo", csvSample)),
			withSchema(newCase(with{"action": "encode", "subject": "items"}, `"bolt"`, jsonSample)),
		},
		"set": {newCase(with{"properties": with{"stem": `filename.split(".")[0]`}, "filename": `"new-" + filename`}, csvSample)},
		"soap": {
			newCase(with{"action": "wrap", "version": "1.2"}, xmlSample, "<a>"),
			newCase(with{"action": "unwrap"}, `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><a/></s:Body></s:Envelope>`, xmlSample),
		},
		"split": {
			newCase(with{"format": "xml"}, xmlSample, "<a><b></a>"),
			newCase(with{"format": "json"}, jsonSample, "[1,"),
			newCase(with{"format": "csv"}, csvSample, "id,item\n1,bolt\n2,nut,3\n"),
			newCase(with{"format": "lines"}, csvSample),
			newCase(with{"format": "x12"}, x12Sample),
			newCase(with{"format": "edifact"}, edifactSample),
			newCase(with{"format": "x12", "acknowledge": true}, x12Sample),
			newCase(with{"format": "edifact", "acknowledge": true}, edifactSample),
			newCase(with{"format": "hl7"}, hl7Sample+hl7Sample, hl7Sample+"BTS|2"),
			newCase(with{"format": "zip"}, zipped, csvSample),
			newCase(with{"format": "tar"}, tarred),
		},
		"transform": transformCases(),
		"validate": {
			newCase(with{"format": "xml"}, xmlSample, "<a>"),
			newCase(with{"format": "json"}, jsonSample, "{"),
			newCase(with{"format": "csv"}, csvSample, "id,item\n1,bolt\n2,nut,3\n"),
		},
		"xlsx": {newCase(nil, workbook(t), csvSample, zipped)},
		"xsd":  engineCases(t, "xmllint", with{"schemas": []string{"a"}}, `<schema xmlns="http://www.w3.org/2001/XMLSchema" targetNamespace="urn:acme"><element name="orders"/></schema>`),
		"xslt": append(engineCases(t, "xsltproc", with{"stylesheet": "a"}, textOnly), engineCases(t, "mcs", with{"stylesheet": "a", "engine": "dotnet"}, textOnly)...),
	}
}

func withSchema(c steptest.Case) steptest.Case {
	c.Config.With["schemas"] = []with{{"id": 7, "file": "item.avsc", "subject": "items"}}
	c.Config.Files = map[string][]byte{"item.avsc": []byte(`"string"`)}
	return c
}

func withTypes(c steptest.Case) steptest.Case {
	c.Config.With["types"], c.SometimesSplits = "types.yaml", true
	c.Config.Files = map[string][]byte{"types.yaml": []byte("urn:acme#orders: {body: /orders}\nurn:acme#order: {properties: {id: /order/@id}}")}
	return c
}

const textOnly = `<a x:version="1.0" xmlns:x="http://www.w3.org/1999/XSL/Transform"><x:value-of select="."/></a>`

func engineCases(t *testing.T, program string, settings with, file string) []steptest.Case {
	if _, err := exec.LookPath(program); err != nil {
		t.Logf("not checking the steps that need %s", program)
		return nil
	}
	c := newCase(settings, xmlSample, "<a>")
	c.Config.Files = map[string][]byte{"a": []byte(file)}
	return []steptest.Case{c}
}

func workbook(t *testing.T) string {
	var b bytes.Buffer
	f := excelize.NewFile()
	check(t, f.SetSheetRow("Sheet1", "A1", &[]any{"id", "item"}), f.SetSheetRow("Sheet1", "A2", &[]any{1, "bolt"}), f.Write(&b))
	return b.String()
}

func TestConformance(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs every check on every format")
	}
	cases := conformanceCases(t)
	for _, step := range adapter().Steps {
		name := step.Info().Name
		if _, ok := cases[name]; !ok {
			t.Errorf("step %s has no entry in conformanceCases", name)
		}
		for i, c := range cases[name] {
			t.Run(fmt.Sprint(name, "-", i), func(t *testing.T) {
				t.Parallel()
				c.Step = step
				steptest.Conformance(t, c)
			})
		}
	}
}

func check(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func writeSample(w io.Writer) error {
	_, err := io.WriteString(w, csvSample)
	return err
}

// archives returns csvSample in each archive format.
func archives(t *testing.T) (zipped, tarred, gzipped string) {
	var z, a, g bytes.Buffer
	zw, tw, gw := zip.NewWriter(&z), tar.NewWriter(&a), gzip.NewWriter(&g)
	entry, err := zw.Create("orders.csv")
	check(t, err, tw.WriteHeader(&tar.Header{Name: "orders.csv", Mode: 0o644, Size: int64(len(csvSample))}))
	check(t, writeSample(entry), writeSample(tw), writeSample(gw), zw.Close(), tw.Close(), gw.Close())
	return z.String(), a.String(), g.String()
}

func transformCases() []steptest.Case {
	c := newCase(with{"program": `if . == "slow" then until(false; .) else {item, id} end`, "input": "array"}, jsonSample, "[1]")
	c.Slow = &steptest.Input{Content: []byte(`["slow"]`)}
	return []steptest.Case{c}
}

func commandCases(t *testing.T) []steptest.Case {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Log("not checking the command step, because there is no sh")
		return nil
	}
	const script = `read -r line; case $line in slow) exec sleep 600;; bad) exit 1;; esac; echo "$line"`
	c := newCase(with{"run": []string{"sh", "-c", script}, "env": with{"TOKEN": "a-secret-token"}}, "order 17\n", "bad\n")
	c.Slow, c.Config.CommandDir = &steptest.Input{Content: []byte("slow\n")}, t.TempDir()
	check(t, os.Symlink(shell, filepath.Join(c.Config.CommandDir, "sh")))
	return []steptest.Case{c}
}

func pgpCases(t *testing.T) []steptest.Case {
	config := &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA}
	entity, err := openpgp.NewEntity("Acme", "", "edi@acme.example", config)
	check(t, err)
	var private, public, encrypted bytes.Buffer
	armored, err := armor.Encode(&private, openpgp.PrivateKeyType, nil)
	check(t, err)
	check(t, entity.SerializePrivate(armored, config), armored.Close(), entity.Serialize(&public))
	plain, err := openpgp.Encrypt(&encrypted, []*openpgp.Entity{entity}, nil, []*openpgp.Entity{entity}, nil, config)
	check(t, err)
	check(t, writeSample(plain), plain.Close())

	withKeys := func(action, sample string, invalid ...string) steptest.Case {
		c := newCase(with{"action": action, "private_keys": []string{private.String()}, "public_key_files": []string{"acme.gpg"}}, sample, invalid...)
		c.Config.Files, c.Varies = map[string][]byte{"acme.gpg": public.Bytes()}, action == "encrypt"
		return c
	}
	return []steptest.Case{withKeys("encrypt", csvSample), withKeys("decrypt", encrypted.String(), csvSample)}
}
