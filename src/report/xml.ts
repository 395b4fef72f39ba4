export interface XmlElement {
  readonly name: string;
  readonly attributes?: Readonly<Record<string, string | number | undefined>>;
  readonly text?: string;
  readonly children?: readonly XmlElement[];
}

/** Serializes a UTF-8 document, indented by two spaces. Whitespace in text is preserved. */
export function serializeXmlDocument(root: XmlElement): string {
  return `<?xml version="1.0" encoding="UTF-8"?>\n${serializeElement(root)}`;
}

/** Serializes an element without the XML declaration, for embedding in another document. */
export function serializeElement(element: XmlElement, indent: string = ''): string {
  const { name, attributes = {}, text, children = [] } = element;
  const written = Object.entries(attributes)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ` ${key}="${escapeAttribute(String(value))}"`)
    .join('');
  const head = `${indent}<${name}${written}`;
  if (text !== undefined) return `${head}>${escapeText(text)}</${name}>\n`;
  if (children.length === 0) return `${head}/>\n`;
  const inside = children.map((child) => serializeElement(child, `${indent}  `)).join('');
  return `${head}>\n${inside}${indent}</${name}>\n`;
}

const XML_ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
};

function escapeText(text: string): string {
  // A bare carriage return would be read as a newline.
  return replaceForbiddenChars(text)
    .replaceAll(/[&<>]/g, (character) => XML_ENTITIES[character] ?? character)
    .replaceAll('\r', '&#13;');
}

function escapeAttribute(text: string): string {
  // A parser would normalize tabs and line breaks in an attribute to spaces.
  return replaceForbiddenChars(text)
    .replaceAll(/[&<>"]/g, (character) => XML_ENTITIES[character] ?? character)
    .replaceAll(/[\t\n\r]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** XML 1.0 cannot represent lone surrogates, most control characters, U+FFFE or U+FFFF. */
// oxlint-disable-next-line no-control-regex -- the pattern must match control characters
const FORBIDDEN_XML_CHARS = /[\u0000-\u0008\u000B\u000C\u000E-\u001F\uFFFE\uFFFF]/g;

function replaceForbiddenChars(text: string): string {
  return text.toWellFormed().replaceAll(FORBIDDEN_XML_CHARS, '\uFFFD');
}
