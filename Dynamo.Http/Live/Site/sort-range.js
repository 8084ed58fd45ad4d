// Turns the prefix and the bounds that a user has entered into the parameters of a query.

import { isDecoding, sortText } from './decoding.js';
import { bytesOf, isLiteral, keyOfBytes } from './key-text.js';
import { endsWithNumber } from './sort-keys.js';

// Appended to a sort key, these give the lowest key above it, and the lowest above all tuples that begin with it.
const [PastKey, PastTuples] = ['\0', '!'];

export function sortRange({ prefix, from, to }) {
  const { parse } = sortText();
  const isDecoded = text => isDecoding() && !isLiteral(text);
  const ends = [];
  if (to) ends.push(bytesOf(parse(to)) + (isDecoded(to) ? PastTuples : PastKey));
  // A number must match as a whole: the encoding of 10 is also a prefix of those of 11 and 10.5.
  if (isDecoded(prefix) && endsWithNumber(parse(prefix))) ends.push(bytesOf(parse(prefix)) + PastTuples);
  return {
    prefix: parse(prefix),
    from: from ? parse(from) : undefined,
    below: ends.length > 0 ? keyOfBytes(ends.sort()[0]) : undefined,
  };
}
