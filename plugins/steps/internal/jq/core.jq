# The operations that create or iterate over objects, with their key order. prepare.go rewrites
# jq's syntax to calls of these functions. This file is not rewritten, so its syntax is gojq's own.

def _each: if _is_object then .[keys_unsorted[]] else .[] end;
def _same_width(items; $place): [items] | _width($place) | .[];
def _each_csv_column: _csv_row | _each;
def _each_column: _row | _each;

def _sum(left; right): right as $r | left as $l | _join_text($l; $r) // ($l + $r | _order_merged($l; $r));
def _members($first; $next): _sum($first; $next);

def setpath(p; v): v as $v | p as $p | _draft | _draft_set($p; $v) | _draft_value;
def delpaths(p): _delete(p);
def _set_paths(draft; paths; $v): reduce paths as $p (draft; _draft_set($p; $v)) | _draft_value;
def _set(targets; $v): _set_paths(_draft; path(targets); $v);

# A path for which f has no result is deleted, after all others are updated.
def _update_paths($d; paths; f):
  [ paths as $p
    | label $updated
    | (($d | _draft_value | getpath($p) | f) as $v | $d | _draft_set($p; $v) | break $updated), $p
  ] as $deleted
  | $d | _draft_value | if $deleted != [] then _draft_release($d) | _delete($deleted) end;
def _update(targets; f): _draft as $d | _update_paths($d; path(targets); _draft_release($d) | f);

# For reduce.go. Paths are collected first, because the changes are made in place.
def _draft_read($d; f): [f] | _draft_share($d)[];
def _draft_reduce($d; f): _draft_commit($d) | f | _draft_undo($d; 0);
def _draft_item($d; f): _draft_undo($d; 0) | f | _draft_commit($d);
def _items_in($d; f): _draft_read($d; [f])[];
def _item_in($d; f): ($d | _draft_changes) as $n | [f] | if length > 0 then .[-1] else _draft_undo($d; $n) | empty end;
def _draft_test($d; f): _draft_read($d; if f then true else false end);
def _set_in($d; targets; v): _draft_read($d; v) as $v | _set_paths(_draft($d); _items_in($d; path(targets)); $v);
def _setpath_in($d; p; v): _draft_read($d; v) as $v | _set_paths(_draft($d); _items_in($d; p); $v);
def _update_in($d; targets; f): _update_paths(_draft($d); _items_in($d; path(targets)); f);
def _add_in($d; left; right; $strict):
  _draft_read($d; right) as $r | left | if $strict or (type | . == "array" or . == "object") and type == ($r | type) then _draft_add($d; $r) else _sum(.; $r) end;
def _add_first_in($d; left; right; $strict): _add_in($d; left; first(right); $strict);

# gojq counts the characters from the start of the text for each slice and each match.
def _slice_of(f; $from; $to): f | _slice_text($from; $to) // .[$from:$to];
def _found($re; $flags): _search($re; $flags) // (_match($re; $flags; false) | error); # gojq explains the failure
def match($re; $flags): _found($re; $flags)[0][];
def match($re): if $re | type == "array" then match($re[0]; $re[1]) else match($re; null) end;
def test($re; $flags): _found($re; $flags)[0] | length > 0;
def test($re): if $re | type == "array" then test($re[0]; $re[1]) else test($re; null) end;
def scan($re; $flags): match($re; $flags + "g") | if .captures != [] then .captures | map(.string) else .string end;
def scan($re): scan($re; null);
def split($re; $flags): _found($re; $flags + "g")[1];
def splits($re; $flags): split($re; $flags)[];
def splits($re): splits($re; null);
def sub($re; f; $flags):
  _found($re; $flags) as [$matches, $gaps]
  | ([range($matches | length) as $i | [$gaps[$i] + ($matches[$i].captures | _captures | f)]] | transpose) as $results
  | if $results != [] then $results[] | add + $gaps[-1] end;
def sub($re; f): sub($re; f; null);
def gsub($re; f; $flags): sub($re; f; $flags + "g");
def gsub($re; f): sub($re; f; "g");

def _gojq_tojson: tojson;
def tojson: _tojson_as_written // _gojq_tojson;
def tostring: if type != "string" then tojson end;

def _gojq_add: add;
def _gojq_join(separator): join(separator);
def _gojq_flatten: flatten;
def _gojq_flatten(depth): flatten(depth);
def _gojq_fromjson: fromjson;
def _values: if _is_object then [_each] end;

def add: _values | . as $terms | _gojq_add | _order_added($terms);
def join($separator): _values | _gojq_join($separator);
def flatten: _values | _gojq_flatten;
def flatten($depth): _values | _gojq_flatten($depth);
def fromjson: _parse_small // (. as $text | _gojq_fromjson | _order_parsed($text));
.
