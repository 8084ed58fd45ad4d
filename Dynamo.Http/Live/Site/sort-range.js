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
  if (to && isDecoded(to)) ends.push(bytesOf(parse(to)) + PastTuples);
  // A number must match as a whole: the encoding of 10 is also a prefix of those of 11 and 10.5.
  if (isDecoded(prefix) && endsWithNumber(parse(prefix))) ends.push(bytesOf(parse(prefix)) + PastTuples);
  if (to && !isDecoded(to) && ends.length > 0) ends.push(bytesOf(parse(to)) + PastKey);
  return {
    prefix: parse(prefix),
    from: from ? parse(from) : undefined,
    to: to && ends.length === 0 ? parse(to) : undefined,
    below: ends.length > 0 ? keyOfBytes(ends.sort()[0]) : undefined,
    // Otherwise the node refuses a bound that is not encoded as the items are.
    'sort-type': isLiteral(from) || isLiteral(to) ? 'text' : undefined,
  };
}
