# With an inferred key order, these definitions replace core.jq and written.jq.

def to_entries: [keys_unsorted[] as $k | {key: $k, value: .[$k]}];
def with_entries(f): [to_entries[] | f] | map(.key | strings) as $keys | from_entries | order_keys($keys);
.
