// Whether sort keys are shown and entered as numbers and tuples. Each form with a sort key has a box for this one setting.

import { decodedText, escaped, keyText } from './key-text.js';

const boxes = [...document.querySelectorAll('input.decode')];
const listeners = [];

export const isDecoding = () => boxes[0].checked;

export const sortText = () => isDecoding() ? decodedText : keyText;

export function fullName(bucket, { key, sort }) {
  const name = `${escaped(bucket)}/${keyText.show(key)}`;
  return sort === undefined ? name : `${name} › ${sortText().show(sort)}`;
}

export const onDecodingChanged = changed => listeners.push(changed);

for (const box of boxes) {
  box.addEventListener('change', () => {
    for (const other of boxes) other.checked = box.checked;
    // Each field goes on naming the same sort key.
    const former = isDecoding() ? keyText : decodedText;
    for (const field of document.querySelectorAll('input.sort')) {
      if (field.value) field.value = sortText().show(former.parse(field.value));
    }
    for (const changed of listeners) changed();
  });
}
