// Converts between bytes and text, so that an edit changes nothing but what was typed.

// The charsets that content can declare, and for which plain ASCII must not become UTF-8.
const declaresLatin = /^(<\?xml[^>]*encoding\s*=\s*["'](iso-8859-1|windows-1252|latin1)["']|(UNA.{6}\s*)?UNB.UNOC)/is;
const controls = /[\0-\x08\x0e-\x19\x1b]/; // EDI uses 0x1c to 0x1f as separators, and DOS ends files with 0x1a
const latin = new TextDecoder("windows-1252");
const latinCharacters = latin.decode(Uint8Array.from({ length: 256 }, (_, byte) => byte));
const lineEnding = /\r\n|\r|\n/g;

// decode returns {text, encoding}, or null if the bytes are not text. The text includes any byte order
// mark. For an excerpt, cutBefore and cutAfter allow half a character, and encoding is that of its start.
export function decode(bytes, { encoding, cutBefore = false, cutAfter = false } = {}) {
  const marked = cutBefore ? undefined : { "255,254": "UTF-16LE", "254,255": "UTF-16BE" }[bytes.subarray(0, 2).join()];
  const known = marked ?? (encoding?.startsWith("UTF-16") && encoding);
  for (const name of known ? [known] : ["UTF-8", "Windows-1252"]) {
    let start = 0;
    while (cutBefore && name === "UTF-8" && start < 3 && bytes[start] >> 6 === 2) start++;
    try {
      const fatal = !(known && cutBefore);
      const text = new TextDecoder(name, { fatal, ignoreBOM: true }).decode(bytes.subarray(start), { stream: cutAfter });
      if (controls.test(text)) return null;
      return { text, encoding: isASCII(text) && !known && declaresLatin.test(text) ? "Windows-1252" : name };
    } catch {
      // It is not valid in this encoding.
    }
  }
  return null;
}

export const isASCII = (text) => !/[^\0-\x7f]/.test(text);

function encode(text, encoding) {
  if (encoding === "UTF-8") return new TextEncoder().encode(text);
  if (encoding.startsWith("UTF-16")) {
    const view = new DataView(new ArrayBuffer(2 * text.length));
    for (let i = 0; i < text.length; i++) view.setUint16(2 * i, text.charCodeAt(i), encoding === "UTF-16LE");
    return new Uint8Array(view.buffer);
  }
  return Uint8Array.from(text, (character) => {
    const byte = latinCharacters.indexOf(character);
    if (byte < 0) throw new Error(`“${character}” cannot be written in ${encoding}, the encoding of this message.`);
    return byte;
  });
}

// editable prepares bytes for a text area, which knows only LF. It returns null if they are not text.
// bytesOf restores the encoding, byte order mark and line endings, or throws if it cannot.
export function editable(bytes) {
  const decoded = decode(bytes);
  if (!decoded) return null;
  const { encoding } = decoded;
  const mark = decoded.text.startsWith("\ufeff") ? "\ufeff" : "";
  const endings = decoded.text.match(lineEnding) ?? [];
  const kinds = [...new Set(endings)];
  const lines = kinds.length > 1 ? "mixed" : { "\n": "LF", "\r\n": "CRLF", "\r": "CR" }[kinds[0]];
  return {
    text: decoded.text.slice(mark.length).replace(lineEnding, "\n"),
    encoding,
    // Neither plain ASCII nor an undeclared legacy encoding reveals how other characters are expected.
    guessed: encoding === "UTF-8" ? isASCII(decoded.text) : encoding === "Windows-1252" && !declaresLatin.test(decoded.text),
    description: [encoding + (mark && " with BOM"), lines && `${lines} line endings`].filter(Boolean).join(", "),
    bytesOf(edited) {
      if (kinds.length > 1 && edited.split("\n").length !== endings.length + 1) {
        throw new Error("This message has mixed line endings. To add or remove lines, upload a file.");
      }
      let line = 0;
      return encode(mark + edited.replace(/\n/g, () => endings[line++] ?? kinds[0] ?? "\n"), encoding);
    },
  };
}

export function fromBase64(encoded = "") {
  const text = atob(encoded);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

export function toBase64(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length; i += 8192) text += String.fromCharCode.apply(null, bytes.subarray(i, i + 8192));
  return btoa(text);
}
