// Decodes the numbers and tuples of sort keys (docs/use/queries.md#encodings). Times are readable as they are.

const MaxZeros = 30;

export const decode = sort => sort.split(' ').map(part => number(part) ?? unescaped(part)).join(' · ');

const unescaped = part => part.replace(/!([0-2][0-9A-F])/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

// By digits, because a Number would round.
function number(part) {
  if (part === 'o') return '0';
  const positive = /^p(\d{3})(\d+)$/.exec(part);
  if (positive) return plain(positive[2], positive[1] - 500);
  const negative = /^n(\d{3})(\d+)~$/.exec(part);
  return negative && `-${plain(negative[2].replace(/\d/g, digit => 9 - digit), 499 - negative[1])}`;
}

function plain(digits, exponent) {
  if (Math.abs(exponent) > MaxZeros) return `0.${digits}E${exponent + 1}`;
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  const [whole, fraction] = [digits.slice(0, exponent + 1).padEnd(exponent + 1, '0'), digits.slice(exponent + 1)];
  return fraction ? `${whole}.${fraction}` : whole;
}
