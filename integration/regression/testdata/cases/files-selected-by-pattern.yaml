about: A location picks up only matching files, and skips temporary and excluded ones.
location:
  endpoint: {pattern: "*.csv", exclude: ["draft*"], ignore_case: true}
files:
  in/a.csv: a
  in/B.CSV: b
  in/empty.csv: ""
  in/Müller & Söhne.csv: c
  in/draft.csv: d
  in/e.csv.part: e
  in/.f.csv: f
stays: [in/draft.csv, in/e.csv.part, in/.f.csv]
