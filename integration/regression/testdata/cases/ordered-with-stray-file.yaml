about: An ordered location with done files reads a folder that also has a README, which blocks the newer files.
location:
  ordered: true
  endpoint: {done_file: "{{name}}.done", stable_for: 0s}
files:
  in/0.txt: order 0
  in/0.txt.done: ""
  in/README.txt: Put orders here
  in/1.txt: order 1
  in/1.txt.done: ""
  in/2.txt: order 2
  in/2.txt.done: ""
stays: [in/README.txt, in/1.txt, in/1.txt.done, in/2.txt, in/2.txt.done]
