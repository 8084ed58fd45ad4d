// What comes from the cluster is only ever set as text or as an attribute's value, never as markup.

const SVG = 'http://www.w3.org/2000/svg';

export const byId = id => document.getElementById(id);

/** An HTML element; children are elements or text. */
export const el = (name, attributes = {}, ...children) => fill(document.createElement(name), attributes, children);

export const svg = (name, attributes = {}, ...children) => fill(document.createElementNS(SVG, name), attributes, children);

export const note = (...children) => el('p', { class: 'calm' }, ...children);

/** A button that looks like a link. Do not pass it to update, which keeps the old element and its listener. */
export function link(text, clicked) {
  const button = el('button', { type: 'button', class: 'link' }, text);
  button.addEventListener('click', clicked);
  return button;
}

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name === 'hue') element.style.setProperty('--hue', value);
    else if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined));
  return element;
}

/** Replaces the children only where they differ, so that focus, selection and a screen reader's place survive an update. */
export function update(parent, ...children) {
  const wanted = children.flat(Infinity).filter(child => child !== null && child !== undefined).map(child => child instanceof Node ? child : document.createTextNode(child));
  wanted.forEach((child, i) => {
    const there = parent.childNodes[i];
    if (!there) parent.append(child);
    else if (there.isEqualNode(child)) return;
    else if (isAlike(there, child)) merge(there, child);
    else there.replaceWith(child);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

const isAlike = (there, wanted) => there.nodeType === Node.ELEMENT_NODE && there.nodeName === wanted.nodeName && there.dataset.key === wanted.dataset.key;

// What chosen.js marks stays.
const marks = ['data-shown', 'aria-pressed'];

function merge(there, wanted) {
  for (const name of there.getAttributeNames()) if (!wanted.hasAttribute(name) && !marks.includes(name)) there.removeAttribute(name);
  for (const name of wanted.getAttributeNames()) if (name !== 'style' && there.getAttribute(name) !== wanted.getAttribute(name)) there.setAttribute(name, wanted.getAttribute(name));
  there.style.cssText = wanted.style.cssText;
  update(there, [...wanted.childNodes]);
}

/** A table; each row is an array of cells, or {attributes, cells}. A cell, also of the head, is text, an element, or {number}. */
export function table(caption, heads, rows) {
  const isNumber = value => value?.number !== undefined;
  const cell = (name, attributes, value) => el(name, { ...attributes, class: isNumber(value) ? 'number' : null }, isNumber(value) ? value.number : value ?? '');
  return el('table', {},
    el('caption', {}, caption),
    el('thead', {}, el('tr', {}, heads.map(head => cell('th', { scope: 'col' }, head)))),
    el('tbody', {}, rows.map(row => el('tr', row.attributes, (row.cells ?? row).map((value, i) => i === 0 ? cell('th', { scope: 'row' }, value) : cell('td', {}, value))))));
}
