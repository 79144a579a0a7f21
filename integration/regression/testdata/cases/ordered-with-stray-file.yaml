about: An ordered location with done files reads a folder that also has an old README.
until: 0.3.0
location:
  ordered: true
  endpoint: {done_file: "{{name}}.done", stable_for: 0s}
files:
  in/README.txt: Put orders here
  in/1.txt: order 1
  in/1.txt.done: ""
  in/2.txt: order 2
  in/2.txt.done: ""
stays: [in/README.txt, in/1.txt, in/1.txt.done, in/2.txt, in/2.txt.done]
