# The account that pays.
def debtor: {name: "Example Ltd", iban: "DE89370400440532013000", bic: "COBADEFFXXX"};

def check(condition; $problem): if condition then . else error($problem) end;

# In an IBAN, the letters A to Z count as 10 to 35.
def has_correct_check_digits:
  (.[4:] + .[:4] | explode) as $codes
  | reduce $codes[] as $c (0; (if $c >= 65 then . * 100 + $c - 55 else . * 10 + $c - 48 end) % 97)
  | . == 1;

def iban:
  gsub(" "; "") | ascii_upcase
  | check(test("^[A-Z]{2}[0-9]{2}[A-Z0-9]{11,30}$") and has_correct_check_digits; "iban is not a valid IBAN");

# This refuses 1.000, which may mean a thousand.
def amount:
  check(tostring | test("^[0-9]{1,9}([.][0-9]{1,2})?$"); "amount must be from 0.01 to 999999999.99, with at most two decimals")
  | check(. > 0; "amount must not be 0")
  | decimal_round(2);

def payment: {
  reference: (.reference | check(test("^[-A-Za-z0-9 ?:().,'+/]{1,35}$"); "reference must have 1 to 35 SEPA characters")),
  name: (.name | check(test("\\S") and length <= 70; "name must have 1 to 70 characters")),
  iban: (.iban | iban),
  amount: (.amount | amount),
  date: (.date | strptime("%Y-%m-%d") | strftime("%Y-%m-%d")),
  text: (.text | check(length <= 140; "text must have at most 140 characters"))
};

def transaction: {
  PmtId: {EndToEndId: .reference},
  Amt: {InstdAmt: {"@Ccy": "EUR", "#text": .amount}},
  Cdtr: {Nm: .name},
  CdtrAcct: {Id: {IBAN: .iban}},
  RmtInf: (if .text == "" then null else {Ustrd: .text} end)
};

# The payments of one execution date.
def batch($id): {
  PmtInfId: ($id[:27] + (.[0].date | gsub("-"; ""))),
  PmtMtd: "TRF",
  NbOfTxs: length,
  CtrlSum: (map(.amount) | add),
  PmtTpInf: {SvcLvl: {Cd: "SEPA"}},
  ReqdExctnDt: {Dt: .[0].date},
  Dbtr: {Nm: debtor.name},
  DbtrAcct: {Id: {IBAN: (debtor.iban | iban)}},
  DbtrAgt: {FinInstnId: {BICFI: debtor.bic}},
  ChrgBr: "SLEV",
  CdtTrfTxInf: map(transaction)
};

# An ID may have 35 characters.
($context["fairlead.id"] | gsub("-"; "")) as $id
| map(payment)
| {
    CstmrCdtTrfInitn: {
      GrpHdr: {
        MsgId: $id,
        CreDtTm: (now | floor | todate),
        NbOfTxs: length,
        CtrlSum: (map(.amount) | add),
        InitgPty: {Nm: debtor.name}
      },
      PmtInf: (group_by(.date) | map(batch($id)))
    }
  }
