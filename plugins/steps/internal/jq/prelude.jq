# These definitions come before every program.

def now: _received_at;
def strptime($format): _strptime($format);
def strptime($format; $zone): _strptime($format; $zone);
def strftime($format): _strftime($format);
def strftime($format; $zone): _strftime($format; $zone);
def strflocaltime($format): strftime($format);
def mktime: _mktime;
def gmtime: _gmtime;
def localtime: gmtime;
def fromdate: _fromdate;
def fromdateiso8601: _fromdate;
def todate: strftime("%Y-%m-%dT%H:%M:%SZ");
def todateiso8601: todate;
def todate($zone): strftime("%Y-%m-%dT%H:%M:%S%:z"; $zone);

def _at_most_one(f; subject): [f] | if . == [] then empty else _exactly_one(.; subject; "") end;
def _at_least_one(f; problem): (f | [.]) // _refuse(problem) | .[0]; # the array carries null and false past //
def _true_once(f): [f | select(.)] | if length < 2 then .[] else
  _refuse("the condition of select is true \(length) times, which duplicates its item; write select(any(CONDITION; .))") end;
def optional(f): [_at_most_one(f; "the argument of optional")][0];
def required(f): . as $in | [f] | if . == [] or any(. == null) then
  error("a required value is missing" + (try ($in | [path(f | nulls)][0] | ": " + join(".")) catch ""))
  else .[] end;
def lookup($table; $key; default): _lookup($table; $key) as $found | if $found == [] then default else $found[0] end;
def lookup($table; $key): lookup($table; $key; error("table \($table) has no key \($key | tojson); add it, or give lookup a default"));
.
