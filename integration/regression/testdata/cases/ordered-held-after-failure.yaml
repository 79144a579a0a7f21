about: A file that fails holds back the files behind it.
location:
  ordered: true
  on_failure: hold
  steps: [{step: validate, with: {format: json}}]
files: {in/1.json: "1", in/2.json: "{", in/3.json: "3"}
