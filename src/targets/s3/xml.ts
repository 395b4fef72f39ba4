/** The XML of S3 has no element within one of the same name, and no attribute that Gong needs. */

const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};
const CODE_POINT_MAX = 0x10ffff;

/** Returns the markup within each complete element of this name. */
export function findElements(xml: string, name: string): readonly string[] {
  const [start, end] = [new RegExp(`<${name}(?:\\s[^<>]*?)?(/?)>`, 'g'), `</${name}>`];
  const found: string[] = [];
  for (let tag; (tag = start.exec(xml)) !== null;) {
    const endsAt = tag[1] === '/' ? start.lastIndex : xml.indexOf(end, start.lastIndex);
    if (endsAt === -1) break;
    found.push(xml.slice(start.lastIndex, endsAt));
    start.lastIndex = endsAt;
  }
  return found;
}

/** Returns the text of the first element of this name. */
export function findText(xml: string, name: string): string | undefined {
  return findElements(xml, name)[0]?.replaceAll(
    /<!\[CDATA\[(.*?)\]\]>|&#(\d+|x[\da-f]+);|&(amp|lt|gt|quot|apos);/gis,
    (all, literal?: string, code?: string, entity?: string) => {
      if (code === undefined) return literal ?? ENTITIES[entity ?? ''] ?? all;
      const point = Number(`0${code}`);
      return point <= CODE_POINT_MAX ? String.fromCodePoint(point) : all;
    },
  );
}

export function formatElement(name: string, text: string): string {
  const escaped = text.replaceAll(/[&<>\r\n]/g, (mark) => `&#${mark.charCodeAt(0)};`);
  return `<${name}>${escaped}</${name}>`;
}
