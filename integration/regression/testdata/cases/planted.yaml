about: Two files arrive in order. planted_test.go adds faults to this case, and each must be noticed.
location: {ordered: true, endpoint: {sort: name}}
port: {endpoint: {if_exists: rename}}
files: {in/a: "1\n", in/b: "2"}
