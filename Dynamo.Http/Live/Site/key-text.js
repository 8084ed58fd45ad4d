// Shows keys as text, and parses that text back into the same bytes.
// A key is a string, or {base64} if it is not UTF-8, as in the HTTP API. A name is {key, sort}.

import { decode, encode } from './sort-keys.js';

const Separator = ' · ';
const [Hex, Quoted] = [/^0x((?:[0-9a-fA-F]{2})+)$/, /^"(.*)"$/s];
const Escape = /\\(x[0-9a-f]{2}|u[0-9a-f]{4})/g;

const code = character => character.charCodeAt(0).toString(16).padStart(2, '0');

const character = hex => String.fromCharCode(parseInt(hex, 16));

/** Replaces control characters, except the kept ones, with escapes. */
export const visible = (text, kept = '') => text.replace(/\p{Cc}/gu, c => kept.includes(c) ? c : `\\x${code(c)}`)
  .replace(/\p{Bidi_Control}/gu, c => `\\u${code(c).padStart(4, '0')}`);

/** As visible, but reversible: a backslash that would begin an escape is escaped too. */
export const escaped = text => visible(text.replace(Escape, '\\x5c$1'));

export const unescaped = text => text.replace(Escape, (_, escape) => character(escape.slice(1)));

/** @returns A string with one character for each byte of the key. */
export const bytesOf = key => key.base64 ? atob(key.base64)
  : Array.from(new TextEncoder().encode(key), byte => String.fromCharCode(byte)).join('');

export const keyOfBytes = bytes => ({ base64: btoa(bytes) });

/** @param text Hex after 0x. The key is a string if those bytes are UTF-8. */
export function keyOfHex(text) {
  const bytes = text.slice(2).replace(/../g, character);
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(Uint8Array.from(bytes, c => c.charCodeAt(0)));
  } catch {
    return keyOfBytes(bytes);
  }
}

export const percentEncoded = key => bytesOf(key).replace(/\W/g, byte => `%${code(byte)}`);

/** True for hex and for text in quotes, which mean the same bytes whether or not sort keys are decoded. */
export const isLiteral = text => Hex.test(text) || Quoted.test(text);

/** Adds hex for binary keys, and quotes for text that would be parsed as another key. */
function notation(showText, parseText) {
  function parse(text) {
    if (Hex.test(text)) return keyOfHex(text);
    if (Quoted.test(text)) return unescaped(text.slice(1, -1));
    return parseText(text);
  }

  function show(key) {
    if (key.base64) return `0x${Array.from(bytesOf(key), code).join('')}`;
    const text = showText(key);
    return parse(text) === key ? text : `"${escaped(key)}"`;
  }

  return { show, parse };
}

export const keyText = notation(escaped, unescaped);

export const decodedText = notation(
  sort => decode(sort).map(escaped).join(Separator),
  text => encode(text.split(Separator).map(unescaped)));
