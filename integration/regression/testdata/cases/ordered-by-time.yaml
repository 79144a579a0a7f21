about: An ordered location delivers the oldest file first.
location: {ordered: true}
files: {in/c.txt: first, in/a.txt: second, in/d.txt: third, in/b.txt: fourth}
