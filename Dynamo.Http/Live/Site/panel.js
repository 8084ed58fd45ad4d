// An element that shows the result of a request. Results do not refresh themselves, so each one shows its age.

import { el, link, note } from './dom.js';
import { ago } from './ticking.js';

// For each panel that is not empty, the function that loads it again.
const reloads = new Map();

export const reloadPanels = () => [...reloads.values()].forEach(reload => reload());

export function panel(element) {
  let request = null;

  /**
   * Aborts the load before, and shows what this one returns or throws.
   * @param read Takes an abort signal, and returns elements. Falsy ones are left out.
   * @param links Shown beside "Refresh", and after an error beside "Retry".
   */
  async function load(read, ...links) {
    const focused = element.contains(document.activeElement) ? document.activeElement : null;
    // The focused button is about to be removed.
    if (focused) focus();
    const height = element.offsetHeight;
    clear();
    const reload = () => load(read, ...links);
    reloads.set(element, reload);
    // Keep the height, or the page would scroll away under the pointer.
    element.style.minHeight = `${height}px`;
    element.append(note('Loading…'));
    const { signal } = request = new AbortController();
    const { content, action } = await read(signal).then(
      content => ({ content, action: 'Refresh' }),
      error => ({ content: [el('p', { class: 'failed' }, error.message)], action: 'Retry' }));
    if (signal.aborted) return;

    const actions = [link(action, reload), ...links];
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
    reloads.delete(element);
    element.replaceChildren();
    element.style.minHeight = '';
  }

  const focus = () => element.focus({ preventScroll: true });

  const focusButton = text => [...element.querySelectorAll('button')].find(button => button.textContent === text)?.focus();

  return { load, open, clear, focus };
}
