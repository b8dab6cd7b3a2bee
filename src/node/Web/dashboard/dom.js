// Writes to the page. Whatever comes from a node is set as text, never as HTML.

// A cell that is not longer stays in one line.
const shortLength = 22;

export const byId = id => document.getElementById(id);

export function show(element, text, style = '') {
  if (element.textContent !== text) element.textContent = text;
  if (element.className !== style) element.className = style;
}

export function make(name, text = '', style = '') {
  const element = document.createElement(name);
  show(element, text, style);
  return element;
}

export function time(ms) {
  const at = new Date(ms), today = new Date().toDateString() === at.toDateString();
  const element = make('time', today ? at.toLocaleTimeString() : `${at.toLocaleDateString()} ${at.toLocaleTimeString()}`);
  element.dateTime = at.toISOString();
  return element;
}

// Makes the children of an element match the items. A child whose item is still there stays, so that a selected text remains selected.
export function fill(parent, items, keyOf, write, name) {
  const old = new Map([...parent.children].map(child => [child.dataset.key, child]));
  const kept = new Set();
  let next = parent.firstElementChild;
  for (const item of items) {
    const key = keyOf(item);
    let child = old.get(key);
    if (!child) {
      child = document.createElement(name);
      child.dataset.key = key;
    }
    old.delete(key);
    kept.add(child);
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
    write(child, item);
  }
  for (const child of [...parent.children]) if (!kept.has(child)) child.remove();
}

// Writes the cells of a row: texts, or [text, style]. The caller writes a cell whose value is null. In a narrow window, a cell is
// labelled with the head of its column.
export function cells(row, values) {
  for (let index = row.children.length; index < values.length; index++)
    row.appendChild(make('td')).dataset.label = row.closest('table').tHead.rows[0].cells[index].textContent;
  values.forEach((value, index) => {
    const [text, style = ''] = Array.isArray(value) ? value : [value];
    if (text !== null) show(row.children[index], text, style);
    row.children[index].toggleAttribute('data-long', row.children[index].textContent.length > shortLength);
  });
}

// Writes texts, and between them commands to type: { command }.
export function sentence(parent, parts) {
  fill(parent, [...parts.keys()], String, (span, index) =>
    show(span, parts[index].command ?? parts[index], parts[index].command ? 'code command' : ''), 'span');
}

// Opens a details element when it becomes active, and closes it when it becomes idle. Once the viewer has chosen, that choice stays.
export function fold(details, isActive) {
  if (details.dataset.isActive === undefined)
    details.firstElementChild.addEventListener('click', () => { details.dataset.isChosen = true; });
  if (!details.dataset.isChosen) details.open = isActive;
  details.dataset.isActive = isActive;
}

// A section that folds away while it is idle. Its digest, a text or [text, style], says in one line what is inside.
export function panel(id, { isShown = true, isActive, digest }) {
  const [text, style = 'quiet'] = Array.isArray(digest) ? digest : [digest];
  byId(id).hidden = !isShown;
  fold(byId(id), isActive);
  show(byId(id).querySelector('summary span'), text, style);
}

// Writes a list of definitions: [name, value], and perhaps a remark.
export function facts(list, items) {
  fill(list, items, item => item[0], (element, [name, value, remark = '']) => {
    if (!element.firstChild) element.append(make('dt', name), make('dd'), make('dd'));
    show(element.children[1], value);
    show(element.children[2], remark, 'remark');
  }, 'div');
}

// Writes the options of a select element: [value, text].
export function options(select, items) {
  fill(select, items, item => item[0], (option, [value, text]) => {
    option.value = value;
    show(option, text);
  }, 'option');
}
