about: The parts of split files arrive in order.
location:
  ordered: true
  steps: [{step: split, with: {format: lines}}]
files: {in/b.txt: "1\n2\n3\n", in/a.txt: "4\n5\n"}
