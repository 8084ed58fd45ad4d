// The numbers and tuples of sort keys (docs/internals/formats.md#sort-keys). Times are readable as they are.
// Numbers are converted by their digits, because a Number would round.

const [MaxZeros, MaxExponent] = [30, 499];

/** @returns The parts of a sort key as text. */
export const decode = sort => sort.split(' ').map(part => decodeNumber(part) ?? decodeText(part));

/** The reverse of decode: each part that looks like a number becomes one. */
export const encode = parts => parts.map(part => encodeNumber(part) ?? encodeText(part)).join(' ');

export const endsWithNumber = sort => decodeNumber(sort.split(' ').at(-1)) !== null;

const decodeText = part => part.replace(/!([0-2][0-9A-F])/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

const encodeText = part => part.replace(/[\0-!]/g, c => `!${c.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);

function decodeNumber(part) {
  if (part === 'o') return '0';
  const positive = /^p(\d{3})(\d+)$/.exec(part);
  if (positive) return plain(positive[2], positive[1] - MaxExponent - 1);
  const negative = /^n(\d{3})(\d+)~$/.exec(part);
  return negative && `-${plain(complement(negative[2]), MaxExponent - negative[1])}`;
}

function encodeNumber(part) {
  const match = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,6}))?$/i.exec(part);
  if (!match) return null;
  const [, sign, whole, fraction = '', power = '0'] = match;
  const significant = (whole + fraction).replace(/^0+/, '');
  if (significant === '') return 'o';
  const exponent = Number(power) + significant.length - fraction.length - 1;
  if (Math.abs(exponent) > MaxExponent) return null;
  const digits = significant.replace(/0+$/, '');
  if (sign === '-') return `n${threeDigits(MaxExponent - exponent)}${complement(digits)}~`;
  return `p${threeDigits(MaxExponent + 1 + exponent)}${digits}`;
}

const complement = digits => digits.replace(/\d/g, digit => 9 - digit);

const threeDigits = number => `${number}`.padStart(3, '0');

function plain(digits, exponent) {
  if (Math.abs(exponent) > MaxZeros) return `0.${digits}E${exponent + 1}`;
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  const [whole, fraction] = [digits.slice(0, exponent + 1).padEnd(exponent + 1, '0'), digits.slice(exponent + 1)];
  return fraction ? `${whole}.${fraction}` : whole;
}
