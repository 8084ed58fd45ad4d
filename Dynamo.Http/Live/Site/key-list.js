// A list of keys that is one tab stop, so that the values behind it are one Tab away. The arrow keys move within it.

import { el } from './dom.js';

export function keyList(rows) {
  const list = el('ul', {}, rows);
  const links = [...list.querySelectorAll('button')];
  const makeStop = chosen => links.forEach(link => link.tabIndex = link === chosen ? 0 : -1);
  makeStop(links[0]);
  list.addEventListener('focusin', event => makeStop(event.target));
  list.addEventListener('keydown', event => {
    const at = links.indexOf(event.target);
    const to = { ArrowDown: at + 1, ArrowRight: at + 1, ArrowUp: at - 1, ArrowLeft: at - 1, Home: 0, End: links.length - 1 }[event.key];
    if (to === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    links[to]?.focus();
  });
  return list;
}
