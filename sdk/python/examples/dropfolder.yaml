# The destination of dropfolder.py, for `fairlead adapter test`.
send:
  endpoint: {directory: "${DIR}/out"}
  folder: out
  deduplicates: true
