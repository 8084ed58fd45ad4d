// Numbers as an operator reads them.

const whole = new Intl.NumberFormat('en');
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

export const count = number => number < 100_000 ? whole.format(Math.round(number)) : compact.format(number);

export const share = part => `${(100 * part).toFixed(1)} %`;

export const ms = time => time <= 0 ? '–' : time < 10 ? `${time.toFixed(1)} ms` : time < 1000 ? `${Math.round(time)} ms` : `${(time / 1000).toFixed(1)} s`;

export function bytes(number) {
  const step = Math.min(4, Math.floor(Math.log2(Math.max(1, number)) / 10));
  return `${(number / 1024 ** step).toFixed(step && number / 1024 ** step < 10 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][step]}`;
}

export function duration(time) {
  const s = Math.round(time / 1000);
  return s < 120 ? `${s} s` : s < 7200 ? `${Math.round(s / 60)} min` : s < 172_800 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86_400)} d`;
}

/** "a, b and c" */
export const list = names => names.length < 2 ? names.join('')
  : names.length > 11 ? `${names.slice(0, 10).join(', ')} and ${names.length - 10} more`
  : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

export const plural = (number, word) => `${count(number)} ${word}${number === 1 ? '' : 's'}`;
