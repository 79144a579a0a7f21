mask:
  - '\*\d{6}\*\d{4}\*.\*\d{5}\*\d{9}\*' # the date, time and control number in ISA
  - '\*\d{4}\*\d+\*X\*' # the time and control number in GS
  - '(GE|IEA)\*1\*\d+'
