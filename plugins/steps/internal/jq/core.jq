# The operations that create or iterate over objects, with their key order. prepare.go rewrites
# jq's syntax to calls of these functions. This file is not rewritten, so its syntax is gojq's own.

def _each: if _is_object then .[keys_unsorted[]] else .[] end;
def _same_width(items; $place): [items] | _width($place) | .[];
def _each_csv_column: _csv_row | _each;
def _each_column: _row | _each;

def _sum(left; right): right as $r | left as $l | $l + $r | _order_merged($l; $r);
def _members($first; $next): _sum($first; $next);

def setpath(p; v): v as $v | p as $p | _draft | _draft_set($p; $v) | _draft_share([]);
def delpaths(p): _delete(p);
def _set(targets; $v):
  reduce path(targets) as $p (_draft; _draft_set($p; $v)) | _draft_share([]);

# A path for which f has no result is deleted, after all others are updated.
def _update(targets; f):
  _draft as $d
  | [ path(targets) as $p
      | label $updated
      | (($d | _draft_share($p) | getpath($p) | f) as $v | $d | _draft_set($p; $v) | break $updated), $p
    ] as $deleted
  | $d | _draft_share([]) | _delete($deleted);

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
def fromjson: . as $text | _gojq_fromjson | _order_parsed($text);
.
