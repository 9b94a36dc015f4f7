// DOM helpers. Titles and names come from untrusted files, so they are only ever inserted as text.

const $ = id => document.getElementById(id);

/** An element with its properties (or attributes, if they have a dash) and what is in it. */
function make(name, properties = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(properties)) {
    if (key.includes('-')) element.setAttribute(key, value); else element[key] = value;
  }
  element.append(...children);
  return element;
}

function makeIcon(name) {
  const [svg, use] = ['svg', 'use'].map(tag => document.createElementNS('http://www.w3.org/2000/svg', tag));
  svg.setAttribute('aria-hidden', 'true');
  svg.append(use);
  setIcon(svg, name);
  return svg;
}

function setIcon(element, name) {
  element.querySelector('use').setAttribute('href', `#${name}`);
}

/** What is the same is left alone: screen readers say what changes. */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Makes the children of a list those of the items. Those that are there stay, so that nothing jumps and the focus is kept. */
function fill(list, items, create, update) {
  const focused = document.activeElement;
  const ids = new Set(items.map(item => item.id));
  const known = new Map();
  for (const child of [...list.children]) {
    if (ids.has(child.itemId)) known.set(child.itemId, child); else child.remove();
  }
  let place = list.firstElementChild;
  for (const item of items) {
    const child = known.get(item.id) ?? Object.assign(create(item), { itemId: item.id });
    if (child === place) place = place.nextElementSibling; else list.insertBefore(child, place);
    update(child, item);
  }
  if (focused !== document.activeElement && list.contains(focused)) focused.focus({ preventScroll: true });
}

function time(ms) {
  const seconds = Math.floor(ms / 1000);
  const two = number => String(number % 60).padStart(2, '0');
  const [minutes, hours] = [Math.floor(seconds / 60), Math.floor(seconds / 3600)];
  return hours ? `${hours}:${two(minutes)}:${two(seconds)}` : `${minutes}:${two(seconds)}`;
}
