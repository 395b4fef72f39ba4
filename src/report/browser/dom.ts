export type DomChild = Node | string | undefined;
type ElementAttributes = Readonly<Record<string, string | number | undefined>>;

/** Creates an HTML element. Strings become text nodes, so history data can never become markup. */
export function createHtmlElement<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: ElementAttributes = {},
  ...children: readonly DomChild[]
): HTMLElementTagNameMap[K] {
  return populateElement(document.createElement(tag), attributes, children);
}

/** Creates an SVG element. */
export function createSvgElement<K extends keyof SVGElementTagNameMap>(
  tag: K,
  attributes: ElementAttributes = {},
  ...children: readonly DomChild[]
): SVGElementTagNameMap[K] {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  return populateElement(element, attributes, children);
}

function populateElement<E extends Element>(
  element: E,
  attributes: ElementAttributes,
  children: readonly DomChild[],
): E {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined) element.setAttribute(name, String(value));
  }
  element.append(...children.filter((child) => child !== undefined));
  return element;
}

export function createButton(text: string, label: string, onClick: () => void): HTMLButtonElement {
  const element = createHtmlElement(
    'button',
    { type: 'button', 'aria-label': label, title: label },
    text,
  );
  element.addEventListener('click', onClick);
  return element;
}

export function createTitledSection(
  id: string,
  title: string,
  ...children: readonly DomChild[]
): HTMLElement {
  return createHtmlElement(
    'section',
    { id, 'aria-labelledby': `${id}-title` },
    createHtmlElement('h2', { id: `${id}-title` }, title),
    ...children,
  );
}

/** Renders a bulleted list; undefined if there are no lines. */
export function renderList(lines: readonly string[], attributes?: ElementAttributes): DomChild {
  if (lines.length === 0) return undefined;
  return createHtmlElement(
    'ul',
    attributes,
    ...lines.map((line) => createHtmlElement('li', {}, line)),
  );
}
