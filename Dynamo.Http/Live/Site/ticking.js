// Text that depends on the time, such as an age, and stays true while the page is open.

import { el, update } from './dom.js';
import { duration } from './words.js';

const texts = new WeakMap();

/** @param textOf Called each second for as long as the element is in the page. */
export function ticking(textOf) {
  // A screen reader must not announce each tick.
  const element = el('span', { class: 'ticking', 'aria-live': 'off' }, textOf());
  texts.set(element, textOf);
  return element;
}

export const ago = time => ticking(() => `${duration(Math.max(0, Date.now() - time))} ago`);

setInterval(() => {
  for (const element of document.querySelectorAll('.ticking')) update(element, texts.get(element)());
}, 1000);
