package extract

import "testing"

func TestHL7(t *testing.T) {
	const msh = `MSH|^~\&|LAB||||||ADT^A01|17|P|2.5||||||`
	const message = msh + "\n" + `PID|1|""|42^^^H&1.2&ISO~77^^^SSA||A\T\B^\F\\E\\XC3BC\\H\x\` + "\nOBX|1||||a\nOBX|2||||b"
	checkValues(t, with{"format": "hl7"}, message, map[string]string{
		"MSH-1": "|", "MSH-2": `^~\&`, "MSH-9.2": "A01", "MSH-10": "17",
		"PID-3": "42^^^H&1.2&ISO", "PID-3.1": "42", "pid.3.4.2": "1.2", "PID-3[2].4": "SSA", "PID-1.1.1": "1", "OBX[2]-5": "b",
		"PID-5.1": "A&B", "PID-5.2": `|\ü\H\x\`,
		"PID-2": unset, "PID-1.2": unset, "PID-3[3]": unset, "PID-40": unset, "PV1-2": unset,
		"PID-0": "error: numbers start at 1", "BHS-3": "error: batch segment",
	})
	for content, want := range map[string]string{
		msh + "8859/2\rPID|\xa3\xf3d\xbc": "Łódź",
		msh + "8859/2\rPID|Łódź":          "error: UTF-8, not ISO-8859-2; set encoding to utf-8",
		msh + "\rPID|1|M\xfcller":         "1", // only the extracted value has to be valid
		msh + "8859/1\rPID|O\x92Brien":    "error: 0x92 is not valid ISO-8859-1; set encoding",
		msh + "BIG-5\rPID|\xb0\x7c":       "院", // its second byte is a bar
		msh + "\rPID|M\xfcller":           "error: 0xFC is not valid UTF-8; set encoding",
		message + "\n" + message:          "error: several HL7 messages",
		"":                                "error: no HL7 message",
	} {
		checkValues(t, with{"format": "hl7"}, content, map[string]string{"PID-1": want})
	}
	for encoding, c := range map[string][2]string{
		"cp1252":    {"8859/1\rPID|O\x92Brien", "O’Brien"},
		"cp1250":    {"\rPID|Wa\xb3\\XEA\\sa", "Wałęsa"},
		"shift_jis": {"\rPID|\x83\x7c", "ポ"},
		"utf-8":     {"8859/2\rPID|Ł\\XF3\\dź", "Łódź"},
	} {
		checkValues(t, with{"format": "hl7", "encoding": encoding}, msh+c[0], map[string]string{"PID-1": c[1]})
	}
	if got, err := extract(t, with{"format": "hl7"}, message); got["hl7.trigger_event"] != "A01" {
		t.Errorf("got %v, %v", got, err)
	}
}
