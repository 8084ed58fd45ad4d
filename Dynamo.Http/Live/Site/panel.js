// An element that shows the result of a request. Results do not refresh themselves, so each one shows its age.

import { el, link, note } from './dom.js';
import { ago } from './ticking.js';

export function panel(element) {
  let request = null;

  /**
   * Aborts the load before, and shows what this one returns or throws.
   * @param read Takes an abort signal, and returns elements. Falsy ones are left out.
   * @param links Shown beside "Refresh", also after an error.
   */
  async function load(read, ...links) {
    const focused = element.contains(document.activeElement) ? document.activeElement : null;
    // The focused button is about to be removed.
    if (focused) focus();
    const height = element.offsetHeight;
    clear();
    // Keep the height, or the page would scroll away under the pointer.
    element.style.minHeight = `${height}px`;
    element.append(note('Loading…'));
    const { signal } = request = new AbortController();
    const content = await read(signal).catch(error => [el('p', { class: 'failed' }, error.message)]);
    if (signal.aborted) return;

    const actions = [link('Refresh', () => load(read, ...links)), ...links];
    const age = el('p', { class: 'aside' }, 'Loaded ', ago(Date.now()), actions.map(action => [' · ', action]));
    element.replaceChildren(age, ...content.filter(Boolean));
    element.style.minHeight = '';
    if (focused && document.activeElement === element) focusButton(focused.textContent);
  }

  /** Loads, and scrolls the result into view. */
  async function open(read, ...links) {
    const loaded = load(read, ...links);
    element.scrollIntoView({ block: 'nearest' });
    await loaded;
    // The result is taller than the note that it replaced. Do not fetch back a user who has scrolled away.
    const { top, bottom } = element.getBoundingClientRect();
    if (bottom > 0 && top < innerHeight) element.scrollIntoView({ block: 'nearest' });
  }

  function clear() {
    request?.abort();
    element.replaceChildren();
    element.style.minHeight = '';
  }

  const focus = () => element.focus({ preventScroll: true });

  const focusButton = text => [...element.querySelectorAll('button')].find(button => button.textContent === text)?.focus();

  return { load, open, clear, focus };
}
