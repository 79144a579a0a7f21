deployment: # gives each invoice the same control number in every run
  receive_locations: {invoices: {ordered: true}}
mask:
  - '\*\d{6}\*\d{4}\*U\*' # the date and time in ISA
  - '\}\*\d{4}\*' # the time in GS, which follows the masked date
