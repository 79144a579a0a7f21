about: A flow hides an HL7 field that may repeat.
location:
  steps:
    - {step: convert, with: {from: hl7, to: json}}
    - {step: transform, with: {program: '.segments[0].PID_2_1 = "X"'}}
    - {step: convert, with: {from: json, to: hl7}}
files:
  in/single.hl7: "MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1|a\r"
  in/repeated.hl7: "MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1|a~b\r"
  in/other-field.hl7: "MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1~2|a\r"
