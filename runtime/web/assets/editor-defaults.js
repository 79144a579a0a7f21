// The defaults that a form shows depend on the file's defaults line. See internal/contract/defaults.

const implied = "0.5";
const compare = (a, b) => a.localeCompare(b, "en", { numeric: true });

// valueIn returns a row's value for the version that is nearest to the given one, on the way to the implied one.
function valueIn(row, version) {
  const versions = Object.keys(row).sort(compare);
  if (compare(version, implied) < 0) return row[versions.find((v) => compare(v, version) >= 0 && compare(v, implied) < 0)];
  return row[versions.findLast((v) => compare(v, version) <= 0 && compare(v, implied) > 0)];
}

// withDefaults returns a copy of a value in which every schema has the defaults of a file's version.
export function withDefaults(value, content) {
  const version = String(content.defaults ?? implied).replace(/\.0$/, "");
  return JSON.parse(JSON.stringify(value), (_, v) => {
    const chosen = valueIn(v?.["x-fairlead-defaults"] ?? {}, version);
    if (chosen === undefined) return v;
    return { ...v, default: chosen, description: v.description?.replace(/ Default: \w+\.$/, "") };
  });
}
