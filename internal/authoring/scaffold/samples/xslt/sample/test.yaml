content: canonical
