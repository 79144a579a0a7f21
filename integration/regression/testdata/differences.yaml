# Every known difference between the latest release and main. Each corrects a wrong result, and names a neighbor:
# a similar case, or another file of the same case, that was right and still is.
#
#   - case: csv-encoding
#     corrects: UTF-8 text was decoded as Windows-1252, which garbled it.
#     neighbor: out/windows.json
#     diff: |
#       - out/utf8.json: "MÃ¼ller"
#       + out/utf8.json: "Müller"
#
# In a diff, "-" marks what only the release does, and "+" what only main does. "#2" is the position
# of a delivery in an ordered flow, and "untouched" is an input file that is still in place.

- case: json-to-fixed-null-text
  corrects: A null in a number that is not optional was written as spaces, so an amount could go missing.
  neighbor: out/full.txt
  diff: |
    - out/short.txt: "         Oslo \n"
    + in/short.json: untouched
    + location in: 1 suspended

- case: csv-encoding
  corrects: A guess overruled the encoding setting, which garbled GBK and some UTF-8. Content that contradicts the setting is refused.
  neighbor: out/windows.json
  diff: |
    - out/utf8.json: "[\n{"id":"1","name":"Müller"}\n]\n"
    + in/utf8.csv: untouched
    + location in: 1 suspended

- case: hl7-undeclared-charset
  corrects: Undeclared text was read as ISO 8859-1, which garbled every other character set. It needs the encoding setting.
  neighbor: hl7-overwritten-repeat
  diff: |
    - location in: 1 suspended
    - out/fits.hl7: "MSH|^~\\&|A|B|C|Ulm|20260301||ADT^A08|1|P|2.5\rPID|J\xf6rg\r"
    + in/fits.hl7: untouched
    + location in: 2 suspended
