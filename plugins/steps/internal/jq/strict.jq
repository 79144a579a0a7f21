# These replace the functions that use floating point, order any two types or take text for true.
# Their operators are rewritten like the program's.

def not: if . then false else true end;
def select(f): if f then . else empty end;
def any(items; f): isempty(items | select(f)) | not;
def any(f): any(.[]; f);
def any: any(.);
def all(items; f): isempty(items | select(f | not));
def all(f): all(.[]; f);
def all: all(.);

def tonumber: _tonumber;
def _add_others: add;
def add: _values | _total // _add_others;
def add(f): [f] | add;
def abs: if . == null or . < 0 then -. end; # null fails in the negation, which a program may catch
def fabs: abs;
def floor: _whole("floor");
def ceil: _whole("ceiling");
def round: _whole("half_up");
def trunc: _whole("down");
def rint: _whole("half_even");
def nearbyint: rint;
def fmod(a; b): a % b;
def pow(base; exponent): _power(base; exponent);
def range($from; $to; $by):
  if $by > 0 then $from | while(. < $to; . + $by) elif $by < 0 then $from | while(. > $to; . + $by) else empty end;

def sort: _sorted(.);
def sort_by(f): _sorted(map([f]));
def group_by(f): _grouped(map([f]));
def unique: _grouped(.) | map(.[0]);
def unique_by(f): group_by(f) | map(.[0]);
def min: _extreme(.; "min");
def max: _extreme(.; "max");
def min_by(f): _extreme(map([f]); "min");
def max_by(f): _extreme(map([f]); "max");
def IN(options): any(options == .; .);
def IN(source; options): any(source == options; .);
.
