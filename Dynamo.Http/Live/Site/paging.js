// Pages through a listing, a query or a lookup, in both directions.

import { el, link, note } from './dom.js';

export const PageSize = 100;

/**
 * @param source.read Takes a page token, a limit and an abort signal, and returns {items, next, mayBeStale}.
 * @param source.minItems A page is filled up to so many items, because a response may be short or empty.
 * @param source.render Takes {items, number, isOnly} and an abort signal, and returns a heading and further elements.
 * @param tokens Those of all pages up to the wanted one.
 * @returns A function for the panel to load.
 */
export const pageOf = (panel, source, tokens = ['']) => async signal => {
  const page = await readItems(source, tokens.at(-1), source.minItems, PageSize, signal);
  // A full page has a token even if nothing follows. If this read fails, the next page shows the error.
  const rest = await readItems(source, page.next, 1, 1, signal).catch(() => null);
  const hasNext = rest === null || rest.items.length > 0;
  const hasPrevious = tokens.length > 1;
  const isOnly = !hasPrevious && !hasNext;
  const [heading, ...content] = await source.render({ items: page.items, number: tokens.length, isOnly }, signal);

  function turn(text, isPossible, to) {
    const button = link(text, () => panel.open(pageOf(panel, source, to)));
    button.disabled = !isPossible;
    return button;
  }

  return [
    heading,
    (page.mayBeStale || rest?.mayBeStale) && el('p', { class: 'stale' }, 'This list missed its quorum, and may be stale.'),
    !isOnly && note(
      turn('Previous page', hasPrevious, tokens.slice(0, -1)), ' · ', turn('Next page', hasNext, [...tokens, page.next])),
    ...content,
  ];
};

async function readItems({ read }, after, min, max, signal) {
  const page = { items: [], next: after, mayBeStale: false };
  while (page.next !== undefined && page.items.length < min) {
    const response = await read(page.next, max - page.items.length, signal);
    page.items.push(...response.items);
    page.next = response.next;
    page.mayBeStale ||= response.mayBeStale;
  }
  return page;
}
