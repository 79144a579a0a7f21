about: Two files share a done file.
location:
  endpoint: {done_file: "{{stem}}.ok"}
files: {in/a.xml: data, in/a.pdf: image, in/a.ok: ""}
