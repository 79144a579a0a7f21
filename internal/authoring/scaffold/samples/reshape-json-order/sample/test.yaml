content: canonical
ignore: [/source]   # it has the application's name
