# gojq's versions of these functions would bypass core.jq. They are rewritten like the program.
def map(f): [.[] | f];
def map_values(f): _each |= f;
def add(f): [f] | add;
def del(f): _delete([path(f)]);
def pick(f): . as $in | reduce path(f) as $p (null; setpath($p; $in | getpath($p)));
def recurse: recurse(iterables | _each);
def walk(f): def visit: if type == "object" then map_values(visit) elif type == "array" then map(visit) end | f; visit;
def paths(f): path(iterables | _each | recurse | select(f));
def paths: paths(true);
def to_entries: [keys_unsorted[] as $k | {key: $k, value: .[$k]}];
def from_entries: add({}, (_each | {(.key // .Key // .name // .Name): .[if has("value") then "value" else "Value" end]}));
def with_entries(f): [to_entries[] | f] | from_entries;
def INDEX(rows; key): add({}, (rows | {(key | tostring): .}));
def INDEX(key): INDEX(_each; key);
def capture($re; $flags): match($re; $flags) | _named_groups(.captures);
def capture($re): if $re | type == "array" then capture($re[0]; $re[1]) else capture($re; null) end;
def tostream:
  def events($at):
    [path(iterables | _each)] as $steps
    | if $steps == [] then [$at, .]
      else ($steps[] as $step | getpath($step) | events($at + $step)), [$at + $steps[-1]] end;
  events([]);
def fromstream(events):
  foreach events as $event ([null, false];
    (if .[1] then null else .[0] end) as $partial
    | if $event | length == 2 then [($partial | setpath($event[0]; $event[1])), $event[0] == []]
      else [$partial, ($event[0] | length == 1)] end;
    select(.[1])[0]);
.
